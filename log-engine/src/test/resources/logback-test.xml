<?xml version="1.0" encoding="UTF-8"?>
<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%-5level %logger{20} %msg %kvp%n</pattern>
    </encoder>
  </appender>
  <!-- The tests inject disk failures, so the resulting log messages are expected. -->
  <logger name="dev.weir.log.LogDirectory" level="OFF"/>
  <root level="WARN">
    <appender-ref ref="console"/>
  </root>
</configuration>
