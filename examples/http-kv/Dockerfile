ARG BASE_IMAGE=node:26-slim
FROM ${BASE_IMAGE}
WORKDIR /app
COPY server.mjs .
EXPOSE 8080
CMD ["node", "server.mjs"]
