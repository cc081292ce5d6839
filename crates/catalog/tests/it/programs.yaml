# New images on a kept volume, by their outcome
supported:
  - postgres:17.6 postgres:17.5
  - postgres:16.4 pgvector/pgvector:0.8.0-pg16
  - postgres:16.4 pgautoupgrade/pgautoupgrade:17-alpine pgautoupgrade
  - postgres:alpine3.21,PG_MAJOR=17 postgres:alpine3.22,PG_MAJOR=17
  - mysql:8.0.36 mysql:8.0.35
  - mysql:8.0 mysql:8
  - mysql:5.7.44 mariadb:10.4.34
  - mongo:6 mongo:7
  - mongo:8.3.1 mongo:8.0.9
  - redis:7.2.5 valkey/valkey:9.0.0
  - redis:8.2.0 redis:latest
  - valkey/valkey:8.1.0 valkey/valkey:7.2.9
  - valkey/valkey:8.1.0 redis:8.2.0
  - elasticsearch:8.18.3 elasticsearch:9.0.1
  - influxdb:1.8 influxdb:2.7 DOCKER_INFLUXDB_INIT_MODE=upgrade
  - getmeili/meilisearch:v1.11.0 getmeili/meilisearch:v1.11.3
  - getmeili/meilisearch:v1.30.0 getmeili/meilisearch:v1.31.0 --experimental-dumpless-upgrade
  - getmeili/meilisearch:v1.50.0 getmeili/meilisearch:v1.51.0 MEILI_UPGRADE_DB
  - ghcr.io/goauthentik/server:2025.12.4 ghcr.io/goauthentik/server:2026.2.1
  - quay.io/cilium/cilium:v1.18.2 quay.io/cilium/cilium:v1.17.9
cannot open the data of the old version:
  - postgres:alpine3.22,PG_MAJOR=17 postgres:alpine3.22,PG_MAJOR=18
  - postgres:17,PG_MAJOR=17 postgres:18,PG_MAJOR=17
  - influxdb:2.7 influxdb:3.1 DOCKER_INFLUXDB_INIT_MODE=upgrade
  - postgres:9.5.25 postgres:9.6.24
  - elasticsearch:8.19.1 elasticsearch:9.0.4
  - neo4j:4.4.40 neo4j:5.26.1
  - getmeili/meilisearch:v1.30.0 getmeili/meilisearch:v1.30.1
  - getmeili/meilisearch:v1.10.0 getmeili/meilisearch:v1.11.0
  - getmeili/meilisearch:v1.11.0 getmeili/meilisearch:v1.30.0 --experimental-dumpless-upgrade
  - getmeili/meilisearch:v1.30.0 getmeili/meilisearch:v1.31.0 MEILI_UPGRADE_DB
does not support going back:
  - postgres:latest,PG_MAJOR=18 postgres:17.6
  - mysql:8.0.35 mysql:8.0.34
  - mysql:8.4.2 mysql:8.0.40
  - mongo:8.0.9 mongo:7.0.1
  - elasticsearch:8.15.2 elasticsearch:8.15.1
  - opensearchproject/opensearch:2.19.1 opensearchproject/opensearch:2.19.0
  - nextcloud:31.0.2-apache nextcloud:31.0.1-apache
  - longhornio/longhorn-manager:v1.9.1 longhornio/longhorn-manager:v1.9.0
  - getmeili/meilisearch:v1.30.1 getmeili/meilisearch:v1.30.0 --experimental-dumpless-upgrade
does not support skipping a version:
  - mongo:6 mongo:8
  - mysql:5.7 mysql:8
  - mysql:8.4.2 mysql:26.7.0
  - elasticsearch:8.18.3 elasticsearch:9.1.0
  - opensearchproject/opensearch:1.3.0 opensearchproject/opensearch:3.0.0
  - cockroachdb/cockroach:v25.4.1 cockroachdb/cockroach:v26.3.0
  - ghcr.io/goauthentik/server:2026.2.1 ghcr.io/goauthentik/server:2026.8.0
  - quay.io/cilium/cilium:v1.16.5 quay.io/cilium/cilium:v1.19.0
  - quay.io/cilium/cilium:v1.19.0 quay.io/cilium/cilium:v1.17.9
does not support an upgrade to every later version:
  - postgres:16.4 postgres:latest
  - postgres:18.1 postgres:alpine3.22,PG_MAJOR=18
  - mongo:6.0.9 mongo
keeps data that the new program does not support:
  - redis:7.4.0 valkey/valkey:8.0.0
  - redis:7-alpine valkey/valkey:8-alpine
  - valkey/valkey:9.0.0 redis:8.2.0
  - mysql:8.0.36 mariadb:11.4.2
  - elasticsearch:8.15.2 opensearchproject/opensearch:2.19.0
unknown version:
  - postgres:latest postgres:17.6
  - postgres:alpine3.21 postgres:alpine3.22
not described:
  - cassandra:5.0.1 cassandra:4.1.7
  - redis:8.2.0 example.org/cache:1.0.0
