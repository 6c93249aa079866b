<configuration>
  <!-- The levels below also apply to libraries that use java.util.logging. -->
  <contextListener class="ch.qos.logback.classic.jul.LevelChangePropagator"/>

  <!-- Logs go to standard error; standard output belongs to what a person asked for. -->
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder class="ninebark.deploy.process.TextLines">
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX, UTC} %-5level %logger{0} [%X{requestId:--}] %replace(%msg){'[\r\n]', ' '}%n%rEx{8}</pattern>
    </encoder>
  </appender>
  <appender name="QUEUE" class="ninebark.deploy.process.LogQueue">
    <!-- A slow terminal must not slow requests; below a fifth of room, only warnings and errors are kept. -->
    <queueSize>8192</queueSize>
    <neverBlock>true</neverBlock>
    <appender-ref ref="STDERR"/>
  </appender>

  <!-- Access lines escape everything themselves, so they are spared the regular expression. -->
  <appender name="ACCESS" class="ninebark.deploy.process.BatchAppender">
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX, UTC} %-5level %logger{0} [%X{requestId:--}] %msg%n</pattern>
    </encoder>
  </appender>
  <!-- The setting 'access-log' turns it on. -->
  <logger name="ninebark.access" level="OFF" additivity="false">
    <appender-ref ref="ACCESS"/>
  </logger>

  <logger name="org.apache.ratis" level="WARN"/>
  <!-- It repeats failures that its client gets, also those of a search for a partition. -->
  <logger name="org.apache.ratis.grpc.server.GrpcAdminProtocolService" level="ERROR"/>
  <!-- It prints a stack trace for each failed look-up of a restarting pod, which the store reports itself. -->
  <logger name="org.apache.ratis.thirdparty.io.grpc.internal.ManagedChannelImpl" level="ERROR"/>
  <!-- It prints a line for each heartbeat to an absent machine, which the store reports itself. -->
  <logger name="org.apache.ratis.grpc.server.GrpcLogAppender" level="ERROR"/>
  <logger name="io.netty" level="WARN"/>
  <!-- It warns on a machine without a network card, although it needs the address only for ids. -->
  <logger name="io.netty.util.internal.MacAddressUtil" level="ERROR"/>
  <logger name="org.apache.kafka" level="ERROR"/>

  <root level="INFO">
    <appender-ref ref="QUEUE"/>
  </root>
</configuration>
