name: spring-security
services:
  db: { use: postgres, schema: schema.sql }
  api: { command: "java Server {{host}} {{port}}", replicas: 2, port: 8080, restart: on-failure }
environment:
  CLASSPATH: "{{folder}}/lib:{{folder}}/lib/*"
  JDK_JAVA_OPTIONS: -Xmx128m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dsun.net.httpserver.nodelay=true
  JDBC_URL: jdbc:postgresql://{{db.host}}:{{db.port}}/postgres?user=postgres
requests:
  generate: { request: "POST /generate/u{{key}}" }
  login: { request: "POST /login/{{generate.body.token}}", fail: 401 }
