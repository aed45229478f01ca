<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.weir</groupId>
    <artifactId>weir</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>simulator</artifactId>
  <description>Deterministic simulations of the cluster, and the injected bugs that test them. It has only test sources.</description>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
    <!-- With a higher value, the default build would hardly progress on a busy machine. -->
    <simulator.nice>5</simulator.nice>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.weir</groupId>
      <artifactId>broker-services</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.weir</groupId>
      <artifactId>log-engine</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.weir</groupId>
      <artifactId>remote-storage</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <!-- The simulator is CPU-bound, and runs four times faster with the optimizing JIT that other tests disable.
               It runs beside tests with real timeouts, so its threads have a lower priority. The JVM would warn that
               raising a priority needs root. -->
          <argLine>
            @{argLine} ${weir.jvm} -XX:TieredStopAtLevel=4
            -XX:ThreadPriorityPolicy=1 -XX:JavaPriority5_To_OSPriority=${simulator.nice}
            -XX:CompilerThreadPriority=${simulator.nice} -XX:VMThreadPriority=${simulator.nice} -XX:-PrintWarnings
          </argLine>
          <systemPropertyVariables>
            <!-- Other modules' test classes have a file of this name too, and Logback would warn of that. -->
            <logback.configurationFile>${project.build.testOutputDirectory}/logback-test.xml</logback.configurationFile>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The long simulations use only the CPU time that the other long tests leave. -->
      <id>long</id>
      <properties>
        <simulator.nice>19</simulator.nice>
      </properties>
    </profile>
  </profiles>
</project>
