# Prometheus with Zeph's configuration, for docker-compose.yml. The files are copied and not mounted, because under a
# strict umask only the clone's owner can read them.
ARG IMAGE
FROM ${IMAGE}
COPY --chown=65534:65534 prometheus.yml rules.yml /etc/prometheus/
