# SPDX-License-Identifier: Apache-2.0
"""A mail server and a webhook on 127.0.0.1, which keep what they are given.

    with MailServer() as server:     # server.port, server.mails
    with Webhook() as hook:          # hook.port, hook.requests; it has the faults of FaultServer
"""
import base64
import dataclasses
import email
import email.message
import email.policy
import socket
import socketserver
import ssl
import threading

from fakes.fault_server import Answer, FaultServer, Request


@dataclasses.dataclass
class Mail:
    """One mail, and how it came."""
    recipients: list[str]
    login: tuple[str, ...] | None
    is_encrypted: bool
    message: email.message.EmailMessage


class MailSession(socketserver.StreamRequestHandler):
    """Enough of SMTP for smtplib. A recipient named "nobody" is refused."""
    server: "MailServer"

    def reply(self, text: str) -> None:
        self.wfile.write(text.encode() + b"\r\n")

    def encrypt(self) -> None:
        assert self.server.context is not None
        self.request = self.server.context.wrap_socket(self.request, server_side=True)
        self.setup()

    def read_message(self) -> email.message.EmailMessage:
        lines = []
        while (line := self.rfile.readline()) not in (b".\r\n", b""):
            lines.append(line.removeprefix(b"."))
        return email.message_from_bytes(b"".join(lines), policy=email.policy.default)

    def handle(self) -> None:
        recipients, login = [], None
        if self.server.is_implicit:
            self.encrypt()
        self.reply("220 fake")
        while line := self.rfile.readline().decode().strip():
            command = line.split()[0].upper()
            if command == "EHLO":
                self.reply("250-fake\r\n250-STARTTLS\r\n250 AUTH PLAIN")
            elif command == "STARTTLS":
                self.reply("220 go on")
                self.encrypt()
            elif command == "AUTH":
                login = tuple(base64.b64decode(line.split()[2]).decode().split("\0")[1:])
                self.reply("235 welcome")
            elif command == "RCPT" and "<nobody@" in line:
                self.reply("550 no such user")
            elif command == "RCPT":
                recipients.append(line.partition("<")[2].rstrip(">"))
                self.reply("250 ok")
            elif command == "DATA":
                self.reply("354 go on")
                self.server.mails.append(Mail(recipients, login,
                                              isinstance(self.request, ssl.SSLSocket),
                                              self.read_message()))
                self.reply("250 queued")
            else:
                self.reply("221 bye" if command == "QUIT" else "250 ok")


class MailServer(socketserver.TCPServer):
    """`tls`: (certificate, key), for STARTTLS or with `is_implicit` from the first byte on."""

    def __init__(self, tls: tuple[str, str] | None = None, is_implicit: bool = False,
                 address: tuple[str, int] = ("127.0.0.1", 0)) -> None:
        super().__init__(address, MailSession)
        self.port = self.server_address[1]
        self.mails: list[Mail] = []
        self.is_implicit = is_implicit
        self.context = None
        if tls is not None:
            self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            self.context.load_cert_chain(*tls)

    def __enter__(self) -> "MailServer":
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def handle_error(self, request: socket.socket | tuple[bytes, socket.socket],
                     client_address: object) -> None:
        """A client that distrusts the certificate hangs up."""


class Webhook(FaultServer):
    """Its requests have the label "post"."""

    def __init__(self) -> None:
        super().__init__()
        self.requests: list[Request] = []

    def label(self, request: Request) -> str:
        return "post"

    def answer(self, request: Request) -> Answer:
        self.requests.append(request)
        return Answer(200, {})
