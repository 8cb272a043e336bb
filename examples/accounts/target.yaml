name: accounts
services:
  db: { use: postgres, schema: schema.sql }
  api: { command: node api.mjs, replicas: 2, port: 8080 }
environment: { DATABASE_URL: "{{db.url}}", HOST: "{{host}}", PORT: "{{port}}" }

requests:
  open: { request: POST /accounts }
  deposit: { request: "POST /accounts/{{open.body.id}}/deposits", fail: 404 }
  close: { request: "DELETE /accounts/{{open.body.id}}", fail: 404 }
