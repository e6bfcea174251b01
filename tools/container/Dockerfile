# An image with nothing but the static program and its licences. From the root of the checkout:
#
#   CGO_ENABLED=0 GOOS=linux go build ./cmd/hospital-node
#   tools/package/licences.sh hospital-node >THIRD-PARTY-LICENSES   # needed to pass the image on
#   docker build -f tools/container/Dockerfile -t hospital-node .

# There is no shell to make a folder with, so empty ones are copied.
FROM scratch AS empty
WORKDIR /lib/hospital-node
WORKDIR /empty

FROM scratch
COPY --chmod=755 hospital-node /usr/bin/hospital-node
COPY *LICENSE* /usr/share/doc/hospital-node/
COPY --from=empty --chown=65532:65532 --chmod=700 /lib /var/lib
COPY --from=empty --chown=65532:65532 /empty /tmp

USER 65532:65532
ENV PATH=/usr/bin HOSPITAL_NODE_HOME=/var/lib/hospital-node
VOLUME /var/lib/hospital-node
EXPOSE 4001/tcp 4001/udp

ENTRYPOINT ["/usr/bin/hospital-node"]
# On an empty volume the node waits, so that `docker exec NAME hospital-node join …` can make its home.
CMD ["run", "--wait"]
