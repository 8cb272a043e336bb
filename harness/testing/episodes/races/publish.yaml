name: publish
settings: { repaired: ["no", "yes"] }
services:
  db: { use: postgres, schema: schema.sql }
  api: { command: node later.mjs, replicas: 2, port: 8080 }
environment: { DATABASE_URL: "{{db.url}}", PORT: "{{port}}", REPAIRED: "{{settings.repaired}}" }
requests:
  write: { request: POST /articles }
  publish: { request: "POST /articles/{{write.body.id}}/publish", fail: 409 }
  edit: { request: "POST /articles/{{write.body.id}}/edit", fail: 409 }
rules:
  a refused text is never published:
    never: select article from pages where text = 'spam'
