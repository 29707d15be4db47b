/* SPDX-License-Identifier: Apache-2.0 */
#include "simulated_task.h"

#include <setjmp.h>
#include <sys/mman.h>
#include <ucontext.h>

/* 2026-01-01, when all simulations begin. */
#define BEGIN_US (INT64_C(1767225600) * G_USEC_PER_SEC)

/* Only the pages that are used take memory. */
#define STACK_BYTES ((size_t) 1024 * 1024)

/* A thread would do as well, but to change between threads takes long on a busy machine. */
struct MskTask {
    SimMachine *machine;
    ucontext_t context;
    bool has_paused;
    jmp_buf paused_at;
    void *stack;
    void *shadow; /* see leave_stack() */
    const void *bottom;
    size_t n_bytes;
    void (*func)(void *data);
    void *data;
    bool ended;
    bool woken;
    const void *waits_for; /* (nullable) a GCond, or the task to join */
    int64_t until_us;      /* when it goes on without being woken; INT64_MAX: never */
};

static GPtrArray *tasks;       /* those that ran last come last */
static GPtrArray *free_stacks; /* of tasks that have ended */
static MskTask *current;
[[maybe_unused]] static MskTask *left; /* the one that ran before */
static int64_t now_us;

/* ---- clocks ------------------------------------------------------------------------------ */

int64_t
sim_now_us(void)
{
    return now_us;
}

int64_t
msk_now_us(void)
{
    return now_us + current->machine->booted_us;
}

int64_t __wrap_g_get_monotonic_time(void);
int64_t
__wrap_g_get_monotonic_time(void)
{
    return current != NULL ? msk_now_us() : 0;
}

int64_t __wrap_g_get_real_time(void);
int64_t
__wrap_g_get_real_time(void)
{
    return BEGIN_US + now_us + (current != NULL ? current->machine->clock_us : 0);
}

/* Each run has the same ones. */
char *__wrap_g_uuid_string_random(void);
char *
__wrap_g_uuid_string_random(void)
{
    static unsigned n;

    return g_strdup_printf("%08x" SIM_UUID_END, ++n);
}

/* ---- stacks ------------------------------------------------------------------------------ */

#if defined(__has_feature)
#if __has_feature(address_sanitizer)
#include <sanitizer/asan_interface.h>
#define HAS_SANITIZER
#endif
#endif

/* AddressSanitizer has to know of each change of the stack. */
static void
leave_stack([[maybe_unused]] MskTask *self, [[maybe_unused]] const MskTask *next)
{
#ifdef HAS_SANITIZER
    left = self;
    /* NULL frees its 11 MB. Those of thousands of jobs would make fork() fail. */
    __sanitizer_start_switch_fiber(self->ended ? NULL : &self->shadow, next->bottom, next->n_bytes);
#endif
}

/* Where the stack of the task before is shows only now: that of the first one is the program's. */
static void
enter_stack([[maybe_unused]] MskTask *self)
{
#ifdef HAS_SANITIZER
    __sanitizer_finish_switch_fiber(self->shadow, &left->bottom, &left->n_bytes);
#endif
}

static void *
take_stack(void)
{
    if (free_stacks->len == 0) {
        void *fresh = mmap(NULL, STACK_BYTES, PROT_READ | PROT_WRITE,
                           MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);

        g_assert(fresh != MAP_FAILED);
        return fresh;
    }
    void *used = g_ptr_array_steal_index(free_stacks, free_stacks->len - 1);

#ifdef HAS_SANITIZER
    __asan_unpoison_memory_region(used, STACK_BYTES); /* its last functions have not returned */
#endif
    return used;
}

/* ---- turns ------------------------------------------------------------------------------- */

/* Returns: the task with the earliest deadline. */
static MskTask *
next_task(void)
{
    MskTask *next = NULL;

    for (unsigned i = 0; i < tasks->len; i++) {
        MskTask *task = g_ptr_array_index(tasks, i);

        task->until_us = MAX(task->until_us, task->machine->suspended_until_us);
        if (!task->machine->crashed && (next == NULL || task->until_us < next->until_us)) {
            next = task;
        }
    }
    if (next == NULL || next->until_us == INT64_MAX) {
        g_error("all tasks wait for one another");
    }
    return next;
}

/* swapcontext() makes a system call each time, for the signal mask. But the sanitizers do not
 * expect _longjmp() to change the stack. */
static void
switch_tasks(MskTask *self)
{
    leave_stack(self, current);
#if defined(HAS_SANITIZER) || defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
    g_assert(swapcontext(&self->context, &current->context) == 0);
#else
    self->has_paused = true;
    if (_setjmp(self->paused_at) == 0) {
        if (current->has_paused) {
            _longjmp(current->paused_at, 1);
        }
        (void) setcontext(&current->context); /* it returns only if it fails */
        g_assert_not_reached();
    }
#endif
    enter_stack(current);
}

static void
wait_until(const void *waits_for, int64_t until_us)
{
    MskTask *self = current;

    self->waits_for = waits_for;
    self->until_us = until_us;
    self->woken = false;
    MskTask *next = next_task();

    now_us = MAX(now_us, next->until_us);
    g_ptr_array_remove(tasks, next); /* to the end: tasks with equal deadlines take turns */
    g_ptr_array_add(tasks, next);
    current = next;
    if (next != self) {
        switch_tasks(self);
    }
}

static void
wake(const void *waits_for)
{
    for (unsigned i = 0; i < tasks->len; i++) {
        MskTask *task = g_ptr_array_index(tasks, i);

        if (task->waits_for == waits_for) {
            task->waits_for = NULL;
            task->woken = true;
            task->until_us = now_us;
        }
    }
}

/* ---- tasks ------------------------------------------------------------------------------- */

static void
run(void)
{
    MskTask *self = current;

    enter_stack(self);
    self->func(self->data);
    self->ended = true;
    wake(self);
    g_ptr_array_remove(tasks, self);
    g_ptr_array_add(free_stacks, self->stack); /* only another task can take it */
    wait_until(NULL, INT64_MAX);               /* for ever */
}

static MskTask *
start(SimMachine *machine, void (*func)(void *data), void *data)
{
    MskTask *self = g_new0(MskTask, 1);

    *self = (MskTask){.machine = machine, .func = func, .data = data, .until_us = now_us};
    self->stack = take_stack();
    g_assert(getcontext(&self->context) == 0);
    self->bottom = self->stack;
    self->n_bytes = STACK_BYTES;
    self->context.uc_stack.ss_sp = self->stack;
    self->context.uc_stack.ss_size = STACK_BYTES;
    makecontext(&self->context, run, 0);
    g_ptr_array_add(tasks, self);
    return self;
}

MskTask *
msk_task_start([[maybe_unused]] const char *name, void (*func)(void *data), void *data)
{
    return start(current->machine, func, data);
}

void
msk_task_join(MskTask *self)
{
    if (!self->ended) {
        wait_until(self, INT64_MAX);
    }
    g_free(self);
}

bool
msk_task_leave(MskTask *self, [[maybe_unused]] unsigned timeout_ms)
{
    msk_task_join(self); /* none hangs here */
    return true;
}

bool
msk_task_wait(GCond *changed, GMutex *lock, int64_t until_us)
{
    MskTask *self = current;

    g_mutex_unlock(lock);
    wait_until(changed, until_us == INT64_MAX ? until_us : until_us - self->machine->booted_us);
    g_mutex_lock(lock);
    return self->woken;
}

void
msk_task_wake(GCond *changed)
{
    wake(changed);
}

/* No thread waits in GLib, which would still make a system call for each of these. */
void __wrap_g_cond_signal(GCond *changed);
void
__wrap_g_cond_signal([[maybe_unused]] GCond *changed)
{
}

void __wrap_g_cond_broadcast(GCond *changed);
void
__wrap_g_cond_broadcast([[maybe_unused]] GCond *changed)
{
}

/* ---- the simulation ---------------------------------------------------------------------- */

void
sim_sleep(int64_t duration_us)
{
    wait_until(NULL, now_us + duration_us);
}

SimMachine *
sim_machine(void)
{
    return current->machine;
}

SimMachine *
sim_enter(SimMachine *machine)
{
    SimMachine *before = current->machine;

    current->machine = machine;
    return before;
}

void
sim_start(SimMachine *machine, void (*func)(void *data), void *data)
{
    (void) start(machine, func, data); /* nobody waits for its end */
}

unsigned
sim_count_tasks(const SimMachine *machine)
{
    unsigned n = 0;

    for (unsigned i = 0; i < tasks->len; i++) {
        n += ((const MskTask *) g_ptr_array_index(tasks, i))->machine == machine ? 1 : 0;
    }
    return n;
}

void
sim_run(SimMachine *machine, void (*func)(void *data), void *data)
{
    tasks = g_ptr_array_new();
    free_stacks = g_ptr_array_new();
    current = start(machine, func, data);
    func(data);
}
