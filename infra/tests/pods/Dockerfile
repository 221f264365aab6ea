# Images that only the test on real pods needs.

# PID 1 of a pod: it reaps orphans while it waits.
FROM plumbline-base:test AS pause
ENTRYPOINT ["bash", "-c", "sleep infinity & wait"]

FROM plumbline-postgres:test AS postgres-next
LABEL org.opencontainers.image.version=next

FROM plumbline-postgres:test AS postgres-crashing
RUN ln -sf /bin/false "$(command -v postgres)"
