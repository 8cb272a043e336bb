import com.sun.net.httpserver.HttpServer;
import com.zaxxer.hikari.HikariDataSource;
import java.net.InetSocketAddress;
import java.util.concurrent.Executors;
import java.util.function.Function;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.security.authentication.ott.GenerateOneTimeTokenRequest;
import org.springframework.security.authentication.ott.JdbcOneTimeTokenService;
import org.springframework.security.authentication.ott.OneTimeTokenAuthenticationToken;

/** Issues and consumes the one-time tokens of Spring Security. */
public class Server {
  record Answer(int status, String json) {}

  public static void main(String[] args) throws Exception {
    var database = new HikariDataSource();
    database.setJdbcUrl(System.getenv("JDBC_URL"));
    database.setMaximumPoolSize(4);
    database.getConnection().close();
    var server = HttpServer.create(new InetSocketAddress(args[0], Integer.parseInt(args[1])), 0);
    server.setExecutor(Executors.newCachedThreadPool());
    var tokens = new JdbcOneTimeTokenService(new JdbcTemplate(database));
    route(server, "/generate/", parts -> {
      var token = tokens.generate(new GenerateOneTimeTokenRequest(parts[0]));
      return new Answer(200, "{\"token\":\"" + token.getTokenValue() + "\"}");
    });
    route(server, "/login/", parts -> {
      var token = tokens.consume(new OneTimeTokenAuthenticationToken(parts[0]));
      return new Answer(token == null ? 401 : 200, "{}");
    });
    server.start();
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
