<?xml version="1.0" encoding="UTF-8"?>
<!-- Logging for the Kafka brokers: INFO, as in Kafka's distribution. -->
<Configuration status="WARN">
  <Appenders>
    <Console name="console" target="SYSTEM_OUT">
      <PatternLayout pattern="[%d] %p %m (%c)%n"/>
    </Console>
  </Appenders>
  <Loggers>
    <Root level="INFO">
      <AppenderRef ref="console"/>
    </Root>
    <Logger name="kafka.request.logger" level="WARN"/>
  </Loggers>
</Configuration>
