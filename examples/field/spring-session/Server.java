import com.sun.net.httpserver.HttpServer;
import com.zaxxer.hikari.HikariDataSource;
import java.net.InetSocketAddress;
import java.util.concurrent.Executors;
import java.util.function.Function;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.session.Session;
import org.springframework.session.SessionRepository;
import org.springframework.session.jdbc.JdbcIndexedSessionRepository;
import org.springframework.session.jdbc.PostgreSqlJdbcIndexedSessionRepositoryCustomizer;
import org.springframework.transaction.support.TransactionTemplate;

/** Loads, changes and saves a session in each request, as the filter of Spring Session does. Without arguments, it creates the tables. */
public class Server {
  static final String SCHEMA = "org/springframework/session/jdbc/schema-postgresql.sql";

  record Answer(int status, String json) {}

  public static void main(String[] args) throws Exception {
    var database = new HikariDataSource();
    database.setJdbcUrl(System.getenv("JDBC_URL"));
    database.setMaximumPoolSize(4);
    if (args.length == 0) {
      new ResourceDatabasePopulator(new ClassPathResource(SCHEMA)).execute(database);
      database.close();
      return;
    }
    database.getConnection().close();
    var server = HttpServer.create(new InetSocketAddress(args[0], Integer.parseInt(args[1])), 0);
    server.setExecutor(Executors.newCachedThreadPool());
    var transactions = new TransactionTemplate(new DataSourceTransactionManager(database));
    var sessions = new JdbcIndexedSessionRepository(new JdbcTemplate(database), transactions);
    if (System.getenv("UPSERT").equals("on")) new PostgreSqlJdbcIndexedSessionRepositoryCustomizer().customize(sessions);
    addRoutes(server, sessions);
    server.start();
  }

  static <S extends Session> void addRoutes(HttpServer server, SessionRepository<S> sessions) {
    route(server, "/open", parts -> {
      var session = sessions.createSession();
      sessions.save(session);
      return new Answer(200, "{\"id\":\"" + session.getId() + "\"}");
    });
    route(server, "/set/", parts -> {
      var session = sessions.findById(parts[0]);
      if (session == null) return new Answer(404, "{}");
      session.setAttribute(parts[1], parts[2]);
      sessions.save(session);
      return new Answer(200, "{}");
    });
    route(server, "/close/", parts -> {
      sessions.deleteById(parts[0]);
      return new Answer(200, "{}");
    });
  }

  /** The handler gets the parts of the path after the prefix. An exception gives 500, as in a servlet container. */
  static void route(HttpServer server, String prefix, Function<String[], Answer> handler) {
    server.createContext(prefix, exchange -> {
      var answer = new Answer(500, "{}");
      try {
        answer = handler.apply(exchange.getRequestURI().getPath().substring(prefix.length()).split("/"));
      } catch (RuntimeException error) {
        error.printStackTrace();
      }
      var body = answer.json().getBytes();
      exchange.getResponseHeaders().set("content-type", "application/json");
      exchange.sendResponseHeaders(answer.status(), body.length);
      exchange.getResponseBody().write(body);
      exchange.close();
    });
  }
}
