name: magic-link
services:
  db: postgres
  migrate: { command: node server.mjs migrate, once: true }
  api: { command: node server.mjs, replicas: 2, port: 8080, dependsOn: [migrate], restart: on-failure }
outside: { smtp.mail.example: mail }
environment: { DATABASE_URL: "{{db.url}}", HOST: "{{host}}", PORT: "{{port}}" }
requests:
  ask:
    request: POST /api/auth/sign-in/magic-link
    body: { email: "u{{user}}@example.com" }
    inputs: { user: unique }
  verify:
    request: GET /api/auth/magic-link/verify?token={{ask.mail.token}}
    fail: 302
    twice: 0.3
rules:
  a link opens one session:
    never: select "userId" from session group by 1 having count(*) > 1
