# One image for all of Zeph: a static binary that acts as zeph, zeph-mon, zeph-osd, zeph-kube and zeph-s3, and
# the root certificates with which monitors verify identity providers.
#
#   docker run -p 8080:9283 zeph                              starts a one-container cluster and its web UI
#   docker run -p 9000:9000 zeph s3                           the same with an S3 server, for development
#   docker build -t zeph .                                    builds inside a Go image
#   make image-binaries && docker build -t zeph --target local .    takes the binaries that this machine built
#
# docker compose takes the target from ZEPH_BUILD_TARGET.

# The target, if it is known. Only BuildKit sets BUILDARCH, and it reaches "local" only if that is the target.
ARG TARGET=${BUILDARCH:+local}

FROM scratch AS base
ARG VERSION=unknown
ARG REVISION=unknown
LABEL org.opencontainers.image.title="zeph" \
      org.opencontainers.image.description="A small Ceph over ZeroMQ" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"
ENV PATH=/usr/bin ZEPH_CLUSTER=/cluster/zeph.yaml
# Named volumes inherit their owner and mode from the image, so these three directories must belong to the user.
COPY --chown=65532:65532 deploy/data /cluster
COPY --chown=65532:65532 deploy/data /keys
COPY --chown=65532:65532 deploy/data /data
# The S3 gateway buffers uploads here.
COPY --chown=65532:65532 deploy/data /tmp
USER 65532:65532
EXPOSE 9283 9000
CMD ["zeph", "lab", "up", "--foreground", "--page-listen", "0.0.0.0:9283"]

# The legacy builder runs every stage above the target. So "local" has to precede the Go image, and has to tolerate a
# missing dist/ unless it is known to be the target. A pattern may match nothing if another source exists.
FROM base AS for-image
FROM base AS for-local
ONBUILD COPY dist/ca-certificates.crt /etc/ssl/certs/

FROM for-${TARGET:-image} AS local
COPY deploy/data dist/ca-certificates.cr[t] /etc/ssl/certs/
COPY deploy/data dist/imag[e] /usr/bin/

FROM golang:1.26 AS modules
WORKDIR /src
COPY go.mod go.sum ./
COPY gateway/s3/go.mod gateway/s3/go.sum gateway/s3/
RUN go -C gateway/s3 mod download
COPY scripts/image-build.sh /
# The binary is stripped, so it needs no debug information. The compiler collects garbage less often, within a limit.
ENV GOFLAGS="-trimpath -buildvcs=false -gcflags=all=-dwarf=false $GOFLAGS" GOGC=400 GOMEMLIMIT=768MiB

FROM modules AS sources
COPY cmd cmd
COPY internal internal
COPY pkg pkg
COPY gateway gateway
RUN sh /image-build.sh plan /plan

# Each step adds to Go's build cache, and is repeated only if the files that it copies have changed. Unlike a cache
# mount, this also works with the legacy builder.
FROM modules AS build
COPY --from=sources /plan/libraries.txt /
RUN xargs sh /image-build.sh build </libraries.txt
COPY --from=sources /plan/stable ./
RUN xargs sh /image-build.sh build <packages.txt
COPY --from=sources /src ./
COPY scripts/image-version.sh .gi[t] .git/
ARG VERSION=unknown
ARG REVISION=unknown
RUN version=$(sh .git/image-version.sh "$VERSION" "$REVISION") && sh /image-build.sh binary /out "$version"

FROM base AS image
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /out/ /usr/bin/
