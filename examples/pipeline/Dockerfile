# Run `mvn compile` first.
FROM eclipse-temurin:25-jre
COPY target/lib /app/lib
COPY target/classes /app/classes
ENTRYPOINT ["java", "-Xmx256m", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", "/app/classes:/app/lib/*"]
