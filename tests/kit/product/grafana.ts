// SPDX-License-Identifier: Apache-2.0
// A dashboard file as Grafana reads it, of panels of time series from Prometheus.
import type * as dashboard from "@grafana/grafana-foundation-sdk/dashboard";
import type * as prometheus from "@grafana/grafana-foundation-sdk/prometheus";
import type * as timeseries from "@grafana/grafana-foundation-sdk/timeseries";

// What JSON has of a type: an enum is one of its texts, and there are no methods.
type Json<T> = T extends string ? `${T}`
    : T extends (infer One)[] ? Json<One>[]
    : T extends object ? { [Key in keyof T as T[Key] extends () => void ? never : Key]: Json<T[Key]> }
    : T;

interface Panel extends Omit<dashboard.Panel, "type" | "options" | "fieldConfig" | "targets"> {
    type: "timeseries";
    options: timeseries.Options;
    fieldConfig: dashboard.FieldConfigSource & { defaults: { custom?: timeseries.FieldConfig } };
    targets: prometheus.Dataquery[];
}

export type Dashboard = Json<Omit<dashboard.Dashboard, "panels"> & { panels: Panel[] }>;
