name: unleash
services:
  db: postgres
  api: { command: node server.mjs, replicas: 2, port: 4242, ready: { http: /health } }
environment:
  DATABASE_URL: "{{db.url}}"
  DATABASE_SSL: "false"
  PORT: "{{port}}"
  HTTP_HOST: "{{host}}"
  CHECK_VERSION: "false"
  SEND_TELEMETRY: "false"
  INIT_ADMIN_API_TOKENS: "*:*.test-token"
requests:
  segment:
    request: POST /api/admin/segments
    headers: { authorization: "*:*.test-token" }
    body: { name: "{{key}}", constraints: [] }
    fail: 409
rules:
  segment names are unique:
    never: select name from segments group by name having count(*) > 1
