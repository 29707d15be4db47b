// SPDX-License-Identifier: Apache-2.0
// A dashboard file as Grafana reads it, of panels that query Prometheus.
import type * as dashboard from "@grafana/grafana-foundation-sdk/dashboard";
import type * as prometheus from "@grafana/grafana-foundation-sdk/prometheus";
import type * as stat from "@grafana/grafana-foundation-sdk/stat";
import type * as table from "@grafana/grafana-foundation-sdk/table";
import type * as timeseries from "@grafana/grafana-foundation-sdk/timeseries";

// What JSON has of a type: an enum is one of its texts, and there are no methods.
type Json<T> = T extends string ? `${T}`
    : T extends (infer One)[] ? Json<One>[]
    : T extends object ? { [Key in keyof T as T[Key] extends () => void ? never : Key]: Json<T[Key]> }
    : T;

interface PanelOf<Type, Options, Custom>
        extends Omit<dashboard.Panel, "type" | "options" | "fieldConfig" | "targets"> {
    type: Type;
    options: Options;
    fieldConfig: dashboard.FieldConfigSource & { defaults: { custom?: Custom } };
    targets: prometheus.Dataquery[];
}

type Panel = PanelOf<"timeseries", timeseries.Options, timeseries.FieldConfig>
    | PanelOf<"table", table.Options, table.FieldConfig>
    | PanelOf<"stat", stat.Options, never>;

export type Dashboard = Json<Omit<dashboard.Dashboard, "panels"> & { panels: Panel[] }>;
