import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.TableEnvironment;

/** Runs the statements of a file in a Flink cluster inside this process. */
final class RunSql {
  private RunSql() {}

  public static void main(String[] arguments) throws Exception {
    var tables = TableEnvironment.create(EnvironmentSettings.inStreamingMode());
    tables.getConfig().set("rest.bind-address", "127.0.0.1");
    for (String statement : Files.readString(Path.of(arguments[0])).strip().split(";")) {
      tables.executeSql(statement).await();
    }
  }
}
