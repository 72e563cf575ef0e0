<!-- What tests log: only what went wrong. -->
<configuration>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{20} - %msg%n</pattern>
    </encoder>
  </appender>
  <!-- Other people's clients log errors whenever a test stops their broker. Those fail no test. -->
  <appender name="PEERS" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} peer %logger{20} - %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="com.hivemq" additivity="false">
    <appender-ref ref="PEERS"/>
  </logger>
  <logger name="io.lettuce" additivity="false">
    <appender-ref ref="PEERS"/>
  </logger>
  <logger name="org.redisson" additivity="false">
    <appender-ref ref="PEERS"/>
  </logger>
  <logger name="org.springframework.data.redis" additivity="false">
    <appender-ref ref="PEERS"/>
  </logger>
  <logger name="redis.clients" additivity="false">
    <appender-ref ref="PEERS"/>
  </logger>
  <!-- To it, every node that ends is an error; its tests end many. -->
  <logger name="org.apache.ratis" level="OFF"/>
  <root level="WARN">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
