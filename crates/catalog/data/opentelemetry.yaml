# OpenTelemetry operator
version: 1
kinds:
  - {group: opentelemetry.io, kind: OpenTelemetryCollector, immutable: spec.mode}
