# "docker compose up" starts three peers: see docs/containers.md.
include:
  - deploy/compose.yaml
