//! The grammars of alerting rules.

use lint::internal::accepting_dialects;

/// Asserts which of Prometheus, VictoriaMetrics and Loki accept each query.
fn assert_accepted_by(expected: &[&str], queries: &[&str]) {
    for query in queries {
        let mut found = accepting_dialects(query);
        found.retain(|name| ["Prometheus", "VictoriaMetrics", "Loki"].contains(name));
        assert_eq!(found, expected, "{query}");
    }
}

#[test]
fn promql_is_also_metricsql() {
    assert_accepted_by(
        &["Prometheus", "VictoriaMetrics"],
        &[
            r#"SUM by (job,) (rate(orders{path=~"/a\\.b", code!~`[\w-.]+`}[1h30m] offset -5m))"#,
            "max_over_time((shop:orders > bool 1e-3)[1h:] @ end()) # comment",
            "orders * on (pod) group_left (team) owners unless -sum ^ 2",
            r#"{"shop.orders", "k8s.pod"='a'}"#,
        ],
    );
}

#[test]
fn each_language_has_its_own_extensions() {
    assert_accepted_by(
        &["Prometheus"],
        &["rate(orders[5m * 2])", "histogram_count(latency)"],
    );
    assert_accepted_by(
        &["VictoriaMetrics"],
        &[
            "rate(orders) keep_metric_names default 0",
            "sum(orders)[1.5h] > 2KiB",
            "sum(orders) by (job) limit 3 offset 1i",
            "orders and 1",
            r#"WITH (own = {a="b"}, twice(x) = x * 2) twice(orders{own or c="d"})"#,
            r#"{job=~".*"}"#,
        ],
    );
    assert_accepted_by(
        &["Loki"],
        &[
            r#"sum by (app) (rate({app="web"} |= "a" or "b" !~ `\d` | json | code >= 500 [5m])) > 0"#,
            r#"avg_over_time({app="web"} | logfmt --keep-empty | unwrap duration(took) [1m]) by (pod)"#,
            r#"approx_count_distinct(user, {app="web"} | json [5m]) by (pod)"#,
            r#"sum_over_time({app="web"} | unwrap size [1m]) / count_over_time({app="web"}[1m])"#,
            r#"bytes_rate({app="web"}[1m] | line_format "{{ .msg }}" | drop a, b="c")"#,
        ],
    );
}

#[test]
fn mistakes_fail_in_every_language() {
    assert_accepted_by(
        &[],
        &[
            r#"up{job=~"*api"}"#,
            r#"up{job=~"a\.b"}"#,
            r#"up{job=~"(?!a).*"}"#,
            "up{job=api}",
            "up = 0",
            "rat(orders[5m])",
            "rate(orders[5min])",
            "sum(orders",
            "rate(orders[5m]) by (job)",
            r#"rate({app="web"} |~ "*error" [5m])"#,
            r#"rate({app="web"} | jsn [5m])"#,
            r#"rate({app="web"} |= "error")"#,
            r#"count_over_time({app="web"} |= "error" [5m]) by (pod)"#,
            r#"count_over_time({app="web"} | unwrap size [5m])"#,
            r#"sum_over_time({app="web"} |= "error" [5m])"#,
            r#"max_over_time by (pod) ({app="web"} | unwrap size [5m])"#,
        ],
    );
}

#[test]
fn placeholders_and_deep_nesting_are_not_reported() {
    assert_accepted_by(
        &["Prometheus", "VictoriaMetrics", "Loki"],
        &["up > ${LIMIT}", &"(".repeat(10_000), &"-".repeat(10_000)],
    );
}
