# Three nodes without TLS, for development. See docs/guides/containers.md.
#
#   docker compose -f packaging/compose.yaml up --wait
#
# Clients on this machine connect to localhost:9400, and the console is at http://localhost:9404/.
# For clients in other containers, remove WEIR_ADVERTISED_ADDRESS and connect to weir-1:9400.
name: weir

x-environment: &environment
  WEIR_CLUSTER_INITIAL_NODES: 1@weir-1,2@weir-2,3@weir-3
  WEIR_METRICS_ADDRESS: 0.0.0.0:9403
  WEIR_CONSOLE_ADDRESS: 0.0.0.0:9404
  WEIR_INSECURE_LISTENERS: "true"

x-node: &node
  image: ${IMAGE:-weir:0.1.0-SNAPSHOT}
  read_only: true
  mem_limit: 1g
  restart: unless-stopped
  stop_grace_period: 60s
  # The node's own readiness. Compose does not restart an unhealthy container.
  healthcheck:
    test: [CMD, weir-ready]
    interval: 5s
    timeout: 5s
    start_period: 60s

services:
  weir-1:
    <<: *node
    hostname: weir-1
    environment:
      <<: *environment
      WEIR_ADVERTISED_ADDRESS: localhost:9400
    ports: ["127.0.0.1:9400:9400", "127.0.0.1:9403:9403", "127.0.0.1:9404:9404"]
    volumes: ["weir-1:/var/lib/weir"]
  weir-2:
    <<: *node
    hostname: weir-2
    environment:
      <<: *environment
      WEIR_ADVERTISED_ADDRESS: localhost:9410
    ports: ["127.0.0.1:9410:9400", "127.0.0.1:9413:9403", "127.0.0.1:9414:9404"]
    volumes: ["weir-2:/var/lib/weir"]
  weir-3:
    <<: *node
    hostname: weir-3
    environment:
      <<: *environment
      WEIR_ADVERTISED_ADDRESS: localhost:9420
    ports: ["127.0.0.1:9420:9400", "127.0.0.1:9423:9403", "127.0.0.1:9424:9404"]
    volumes: ["weir-3:/var/lib/weir"]

volumes:
  weir-1:
  weir-2:
  weir-3:
