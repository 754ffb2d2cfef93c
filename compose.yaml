# "docker compose up" starts three peers: see docs/operate/containers.md.
include:
  - deploy/compose.yaml
