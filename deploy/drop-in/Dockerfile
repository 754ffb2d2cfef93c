# The image that takes the place of ipfs/ipfs-cluster. deploy/drop-in/context writes the folder in which it is built.

# Any image with /bin/sh, its usual tools, /etc/passwd and /etc/group. The programs use none of its libraries.
ARG BASE_IMAGE=alpine:3.21

FROM ${BASE_IMAGE} AS base

# This stage has the shell of the build machine, so an image for another processor needs no emulator.
FROM scratch AS accounts
COPY shell/ /
COPY --from=base /etc/passwd /etc/group /base/
RUN ["/sh", "/accounts.sh"]

FROM base
COPY --from=accounts /accounts/ /etc/
COPY root/ /
# In some bases /sbin is a link.
COPY tini su-exec /sbin/
COPY --chown=1000:100 data/ /data/
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    IPFS_CLUSTER_PATH=/data/ipfs-cluster \
    IPFS_CLUSTER_CONSENSUS=crdt
VOLUME /data/ipfs-cluster
EXPOSE 9094/tcp 9095/tcp 9096/tcp
ENTRYPOINT ["/sbin/tini", "--", "/usr/local/bin/entrypoint.sh"]
CMD ["daemon"]
