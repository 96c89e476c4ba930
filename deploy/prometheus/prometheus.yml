# Prometheus for the cluster of docker-compose.yml. Elsewhere, replace the target with the address of "zeph serve".
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [rules.yml]

scrape_configs:
  - job_name: zeph
    static_configs:
      - targets: ["serve:9283"]
