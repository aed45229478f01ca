<?xml version="1.0" encoding="UTF-8"?>
<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%-5level %logger{20} %msg %kvp%n</pattern>
    </encoder>
  </appender>
  <!-- The tests inject disk failures, so the resulting log messages are expected. -->
  <logger name="dev.weir.log.DirectoryFailureReporter" level="OFF"/>
  <logger name="dev.weir.log.DirectoryRemover" level="OFF"/>
  <logger name="dev.weir.log.JournalRecovery" level="OFF"/>
  <logger name="dev.weir.log.VerificationState" level="OFF"/>
  <root level="WARN">
    <appender-ref ref="console"/>
  </root>
</configuration>
