name: one-time-token
services:
  db: postgres
  migrate: { command: node server.mjs migrate, once: true }
  api: { command: node server.mjs, replicas: 2, port: 8080, dependsOn: [migrate], restart: on-failure }
environment: { DATABASE_URL: "{{db.url}}", HOST: "{{host}}", PORT: "{{port}}" }
requests:
  login:
    request: POST /api/auth/sign-in/anonymous
    body: {}
  generate:
    request: GET /api/auth/one-time-token/generate
    headers: { authorization: "Bearer {{login.body.token}}" }
    fail: 401  # also if the session cannot be read
  verify:
    request: POST /api/auth/one-time-token/verify
    body: { token: "{{generate.body.token}}" }
    fail: 400
    twice: 0.3
rules:
  a token is accepted once:
    never: select generate from {{verify}} group by 1 having count(*) > 1
