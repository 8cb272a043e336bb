name: gorm
services:
  db: { use: postgres, schema: schema.sql }
  api: { command: "{{folder}}/lib/bin/wrapper {{address}}", replicas: 2, port: 8080, restart: on-failure }
environment: { DATABASE_URL: "{{db.url}}" }
requests:
  save: { request: "PUT /profiles/u{{key}}/{{theme}}", inputs: { theme: [light, dark] } }
  remove: { request: "DELETE /profiles/{{save.body.name}}" }
