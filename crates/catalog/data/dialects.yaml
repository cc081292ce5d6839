# The languages of the programs that read alerting rules
version: 1
dialects:
  # Prometheus 3.16: promql/parser/functions.go, template/template.go, model/rulefmt/rulefmt.go and CHANGELOG.md
  - name: Prometheus
    syntax: promql
    reads: &rule monitoring.coreos.com/PrometheusRule
    charts: [kube-prometheus, kube-prometheus-stack]
    versionFields: [spec.image, spec.version]
    featureFields: [spec.enableFeatures, spec.additionalArgs, spec.containers]
    functions:
      - &functions
        "-> scalar": end pi range start step time
        "matrix -> vector": absent_over_time avg_over_time changes count_over_time delta deriv first_over_time idelta increase irate last_over_time
          mad_over_time max_over_time min_over_time present_over_time rate resets stddev_over_time stdvar_over_time
          sum_over_time ts_of_first_over_time ts_of_last_over_time ts_of_max_over_time ts_of_min_over_time
        "matrix scalar -> vector": predict_linear
        "matrix scalar scalar -> vector": double_exponential_smoothing holt_winters
        "matrix scalar? -> vector": integral
        "scalar -> vector": vector
        "scalar matrix -> vector": quantile_over_time
        "scalar scalar -> scalar": max_of min_of
        "scalar scalar vector -> vector": histogram_fraction
        "scalar vector -> vector": histogram_quantile
        "vector -> scalar": scalar
        "vector -> vector": abs absent acos acosh asin asinh atan atanh ceil cos cosh deg exp floor histogram_avg histogram_count histogram_stddev
          histogram_stdvar histogram_sum ln log10 log2 rad sgn sin sinh sort sort_desc sqrt start_timestamp tan tanh
          timestamp
        "vector labels? -> vector": info
        "vector scalar -> vector": clamp_max clamp_min
        "vector scalar scalar -> vector": clamp
        "vector scalar? -> vector": round
        "vector string scalar scalar* -> vector": histogram_quantiles
        "vector string string string string -> vector": label_replace
        "vector string string string* -> vector": label_join
        "vector string* -> vector": sort_by_label sort_by_label_desc
        "vector? -> vector": day_of_month day_of_week day_of_year days_in_month hour minute month year
    aggregations: &aggregations
      - "vector -> vector": avg count group max min stddev stdvar sum
        "scalar vector -> vector": bottomk limit_ratio limitk quantile topk
        "string vector -> vector": count_values
    variables: &variables externalLabels externalURL labels value
    templateFunctions: &templates args externalURL first graphLink humanize humanize1024 humanizeDuration humanizePercentage
      humanizeTimestamp label match now parseDuration pathPrefix query reReplaceAll safeHtml sortByLabel stripDomain stripPort strvalue
      tableLink title toDuration toLower toTime toUpper urlQueryEscape value
    lacks:
      - {names: holt_winters, versions: ">=3", successor: double_exponential_smoothing}
      - {names: toTime, versions: <2.38}
      - {names: histogram_avg, versions: <2.51}
      - {names: [limit_ratio, limitk, numbers as durations], versions: <2.54}
      - {names: info, versions: <2.55}
      - {names: double_exponential_smoothing, versions: <3.0}
      - {names: duration expressions, versions: <3.4}
      - {names: [ts_of_last_over_time, ts_of_max_over_time, ts_of_min_over_time], versions: <3.5}
      - {names: [now, toDuration], versions: <3.6}
      - {names: [anchored, first_over_time, smoothed, ts_of_first_over_time], versions: <3.7}
      - {names: urlQueryEscape, versions: <3.8}
      - {names: fill, versions: <3.10}
      - {names: [histogram_quantiles, "</", ">/"], versions: <3.11}
      - {names: [end, range, start, step], versions: <3.12}
      - {names: [max_of, min_of], versions: <3.13}
      - {names: start_timestamp, versions: <3.14}
      - {names: [integral, unquoted dots in names], versions: <3.16}
      - {names: duration expressions, versions: <3.14, without: promql-duration-expr}
      - {names: first_over_time, versions: <3.14, without: promql-experimental-functions}
      - {names: [anchored, smoothed], versions: <3.16, without: promql-extended-range-selectors}
      - {names: fill, versions: <3.17, without: promql-binop-fill-modifiers}
      - {names: unquoted dots in names, without: promql-unquoted-utf8-names}
      - names: [double_exponential_smoothing, end, histogram_quantiles, info, integral, limit_ratio, limitk, mad_over_time, max_of, min_of,
          range, sort_by_label, sort_by_label_desc, start, start_timestamp, step, ts_of_first_over_time,
          ts_of_last_over_time, ts_of_max_over_time, ts_of_min_over_time]
        versions: <3.17
        without: promql-experimental-functions
  - name: Thanos
    syntax: promql
    functions: [*functions, {"matrix -> vector": xdelta xincrease xrate}]
    aggregations: *aggregations
    variables: *variables
    templateFunctions: *templates
  - {name: Mimir, syntax: promql, reads: *rule, alloyComponent: mimir.rules.kubernetes, functions: [*functions], aggregations: *aggregations}

  # metricsql 0.87: aggr.go, rollup.go and transform.go. vmalert 1.154: templates/template.go and notifier/alert.go
  - name: VictoriaMetrics
    syntax: metricsql
    reads: [*rule, operator.victoriametrics.com/VMRule]
    charts: victoria-metrics-k8s-stack
    functions:
      - "any* -> any": abs absent absent_over_time acos acosh aggr_over_time alias ascent_over_time asin asinh atan atanh avg_over_time bitmap_and
          bitmap_or bitmap_xor buckets_limit ceil changes changes_prometheus clamp clamp_max clamp_min cos cosh
          count_eq_over_time count_gt_over_time count_le_over_time count_ne_over_time count_over_time count_values_over_time
          day_of_month day_of_week day_of_year days_in_month decreases_over_time default_rollup deg delta delta_prometheus
          deriv deriv_fast descent_over_time distinct_over_time drop_common_labels drop_empty_series duration_over_time end
          exp first_over_time floor geomean_over_time histogram_avg histogram_fraction histogram_over_time histogram_quantile
          histogram_quantiles histogram_share histogram_stddev histogram_stdvar hoeffding_bound_lower hoeffding_bound_upper
          holt_winters hour idelta ideriv increase increase_prometheus increase_pure increases_over_time integrate
          interpolate irate keep_last_value keep_next_value label_copy label_del label_graphite_group label_join label_keep
          label_lowercase label_map label_match label_mismatch label_move label_replace label_set label_transform
          label_uppercase label_value labels_equal lag last_over_time lifetime limit_offset ln log10 log2 mad_over_time
          max_over_time median_over_time min_over_time minute mode_over_time month now outlier_iqr_over_time pi
          predict_linear present_over_time prometheus_buckets quantile_over_time quantiles_over_time rad rand
          rand_exponential rand_normal range_avg range_first range_last range_linear_regression range_mad range_max
          range_median range_min range_normalize range_over_time range_quantile range_stddev range_stdvar range_sum
          range_trim_outliers range_trim_spikes range_trim_zscore range_zscore rate rate_over_sum rate_prometheus
          remove_resets resets rollup rollup_candlestick rollup_delta rollup_deriv rollup_increase rollup_rate
          rollup_scrape_interval round ru running_avg running_max running_min running_sum scalar scrape_interval sgn
          share_eq_over_time share_gt_over_time share_le_over_time sin sinh smooth_exponential sort sort_by_label
          sort_by_label_desc sort_by_label_numeric sort_by_label_numeric_desc sort_desc sqrt stale_samples_over_time start
          stddev_over_time stdvar_over_time step sum2_over_time sum_eq_over_time sum_gt_over_time sum_le_over_time
          sum_over_time tan tanh tfirst_over_time time timestamp timestamp_with_name timezone_offset tlast_change_over_time
          tlast_over_time tmax_over_time tmin_over_time ttf union vector year zscore_over_time
    aggregations:
      - "any* -> any": any avg bottomk bottomk_avg bottomk_last bottomk_max bottomk_median bottomk_min count count_values distinct geomean group
          histogram limitk mad max median min mode outliers_iqr outliers_mad outliersk quantile quantiles share stddev stdvar
          sum sum2 topk topk_avg topk_last topk_max topk_median topk_min zscore
    variables: activeAt alertID expr externalLabels externalURL for groupID interval isPartial labels type value
    templateFunctions: args crlfEscape externalURL first formatTime htmlEscape humanize humanize1024 humanizeDuration humanizePercentage
      humanizeTimestamp jsonEscape label match now parseDuration parseDurationTime pathEscape pathPrefix query queryEscape quotesEscape
      reReplaceAll safeHtml sortByLabel stripDomain stripPort strvalue title toLower toTime toUpper value
  - {name: VictoriaLogs}

  # pkg/logql/syntax
  - name: Loki
    syntax: logql
    reads: *rule
    alloyComponent: loki.rules.kubernetes
    functions:
      - "scalar -> vector": vector
        "vector string string string string -> vector": label_replace
    aggregations:
      - "vector -> vector": avg count max min sort sort_desc stddev stdvar sum
        "scalar vector -> vector": approx_topk bottomk topk
        "scalar matrix -> vector": quantile_over_time
        "matrix -> vector": absent_over_time avg_over_time bytes_over_time bytes_rate count_over_time first_over_time last_over_time
          max_over_time min_over_time rate rate_counter stddev_over_time stdvar_over_time sum_over_time
