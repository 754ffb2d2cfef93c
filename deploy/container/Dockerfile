# The image of a peer, for the architecture of the machine that builds it: amd64 or arm64. In the root of the repository:
#   docker build -f deploy/container/Dockerfile -t localhost/cluster-micro .
# This image has no Kubo, unlike those of ./build, which take only the last stage from here.

# Debian or Ubuntu with the .NET 11 SDK and git.
ARG SDK_IMAGE=mcr.microsoft.com/dotnet/sdk:11.0
# Node.js 26 with npm in /usr/local.
ARG NODE_IMAGE=node:26-bookworm-slim

FROM ${NODE_IMAGE} AS node

FROM ${SDK_IMAGE} AS build
COPY --from=node /usr/local/ /usr/local/
WORKDIR /source
COPY . .
# A folder of the context with programs that ./build has compiled already.
ARG PROGRAMS=""
# Of .git the context has the references only: enough for git to name the commit, but not for the SDK's own queries.
RUN if [ -d .git ]; then mkdir -p .git/objects .git/refs; fi \
    && if [ -z "$PROGRAMS" ]; then EnableSourceControlManagerQueries=false ./build; fi \
    && deploy/container/files "${PROGRAMS:-out}" /image

FROM scratch
COPY --from=build /image/root/ /
COPY --from=build --chown=1000:1000 /image/data/ /data/
ENV PATH=/usr/bin \
    IPFS_CLUSTER_PATH=/data/ipfs-cluster \
    IPFS_CLUSTER_CONSENSUS=crdt
USER 1000:1000
VOLUME /data/ipfs-cluster
EXPOSE 4001/tcp 9094/tcp 9095/tcp 9096/tcp 9097/tcp 9098/tcp
ENTRYPOINT ["/usr/lib/ipfs-cluster/ipfs-cluster", "container-entrypoint"]
