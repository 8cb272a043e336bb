name: spring-session
settings: { upsert: ["off", "on"] }
services:
  db: postgres
  migrate: { command: java Server, once: true }
  api: { command: "java Server {{host}} {{port}}", replicas: 2, port: 8080, dependsOn: [migrate], restart: on-failure }
environment:
  CLASSPATH: "{{folder}}/lib:{{folder}}/lib/*"
  JDK_JAVA_OPTIONS: -Xmx128m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dsun.net.httpserver.nodelay=true
  JDBC_URL: jdbc:postgresql://{{db.host}}:{{db.port}}/postgres?user=postgres
  UPSERT: "{{settings.upsert}}"
requests:
  open: { request: POST /open }
  set: { request: "POST /set/{{open.body.id}}/theme/dark", fail: 404 }
  close: { request: "POST /close/{{open.body.id}}" }
