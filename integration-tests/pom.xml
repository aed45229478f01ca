<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.weir</groupId>
    <artifactId>weir</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>integration-tests</artifactId>

  <description>The simulator, multi-process cluster tests and the history checker.</description>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
    <weir.it.groups>${weir.test.groups}</weir.it.groups>
    <weir.it.parallel>true</weir.it.parallel>
    <weir.it.excludedGroups>artifacts,faults,examples,console,differential,${weir.test.excludedGroups}</weir.it.excludedGroups>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.weir</groupId>
      <artifactId>broker-node</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.weir</groupId>
      <artifactId>client</artifactId>
    </dependency>
    <dependency>
      <!-- The example runs as a separate process. This dependency only ensures that it is built first. -->
      <groupId>dev.weir</groupId>
      <artifactId>example-java</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <!-- Ensures that the release artifacts are built first. -->
      <groupId>dev.weir</groupId>
      <artifactId>packaging</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>dev.weir</groupId>
      <artifactId>log-engine</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-clients</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka_2.13</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <!-- Includes Kafka Connect. -->
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-tools</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>connect-file</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.weir</groupId>
      <artifactId>test-kit</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.weir</groupId>
      <artifactId>broker-services</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.weir</groupId>
      <artifactId>broker-node</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-pkitesting</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <!-- Released versions of Kafka's Java client. KafkaClientVersionsTest explains the selection. -->
            <id>fetch-kafka-clients</id>
            <phase>process-test-resources</phase>
            <goals>
              <goal>copy</goal>
            </goals>
            <configuration>
              <artifactItems>
                <artifactItem>
                  <groupId>org.apache.kafka</groupId>
                  <artifactId>kafka-clients</artifactId>
                  <version>2.1.1</version>
                </artifactItem>
                <artifactItem>
                  <groupId>org.apache.kafka</groupId>
                  <artifactId>kafka-clients</artifactId>
                  <version>3.7.2</version>
                </artifactItem>
              </artifactItems>
              <outputDirectory>${project.build.directory}/kafka-clients</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <!-- The simulator is CPU-bound for a minute, and runs four times faster with the optimizing JIT that other
               tests disable. -->
          <argLine>@{argLine} ${weir.jvm} -XX:TieredStopAtLevel=4</argLine>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <groups>${weir.it.groups}</groups>
          <excludedGroups>${weir.it.excludedGroups}</excludedGroups>
          <systemPropertyVariables>
            <weir.it.repository>${session.localRepository.basedir}</weir.it.repository>
            <junit.jupiter.execution.parallel.enabled>${weir.it.parallel}</junit.jupiter.execution.parallel.enabled>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Tests the release artifacts: the integration tests that are tagged "artifacts".
           They need root and additional tools; see CONTRIBUTING.md. -->
      <id>artifacts</id>
      <properties>
        <it.test>dev/weir/it/artifacts/*IT,ClientPackagingIT</it.test>
        <weir.it.groups>artifacts</weir.it.groups>
        <weir.it.excludedGroups/>
        <weir.it.parallel>false</weir.it.parallel>
      </properties>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-failsafe-plugin</artifactId>
            <configuration>
              <systemPropertyVariables>
                <weir.dist>${maven.multiModuleProjectDirectory}/packaging/target/dist</weir.dist>
                <weir.repository>${weir.repository}</weir.repository>
              </systemPropertyVariables>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Tests that need root, network namespaces, loop mounts and a C compiler. They fail if these are
           unavailable. -->
      <id>faults</id>
      <properties>
        <weir.it.groups>faults</weir.it.groups>
        <weir.it.excludedGroups/>
        <!-- These tests measure pauses, and one of them starves the machine. -->
        <weir.it.parallel>false</weir.it.parallel>
      </properties>
    </profile>
    <profile>
      <!-- Compares the responses of Weir and Apache Kafka to generated requests; see CONTRIBUTING.md. -->
      <id>differential</id>
      <properties>
        <it.test>DifferentialIT</it.test>
        <weir.it.groups>differential</weir.it.groups>
        <weir.it.excludedGroups/>
      </properties>
    </profile>
    <profile>
      <!-- Tests the console in Chromium, which is installed if it is missing (requires Debian and root). -->
      <id>console</id>
      <properties>
        <it.test>Console*IT</it.test>
        <weir.it.groups>console</weir.it.groups>
        <weir.it.excludedGroups/>
      </properties>
      <dependencies>
        <dependency>
          <!-- Checks accessibility, such as contrast, labels and order. Only the script in this jar is used. -->
          <groupId>com.deque.html.axe-core</groupId>
          <artifactId>selenium</artifactId>
          <version>4.11.0</version>
          <scope>test</scope>
          <exclusions>
            <exclusion>
              <groupId>*</groupId>
              <artifactId>*</artifactId>
            </exclusion>
          </exclusions>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <!-- Tests third-party applications that need native code, kcat, Go, or Python with confluent_kafka. -->
      <id>ecosystem</id>
      <properties>
        <it.test>EcosystemIT,StreamsBankIT,TransactionalUpgradeIT</it.test>
      </properties>
      <dependencies>
        <dependency>
          <groupId>org.apache.kafka</groupId>
          <artifactId>kafka-streams</artifactId>
          <version>${kafka.version}</version>
          <scope>test</scope>
        </dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>build-helper-maven-plugin</artifactId>
            <!-- 3.7 needs a newer Maven than 3.8.7. -->
            <version>3.6.2</version>
            <executions>
              <execution>
                <id>ecosystem</id>
                <phase>generate-test-sources</phase>
                <goals>
                  <goal>add-test-source</goal>
                </goals>
                <configuration>
                  <sources>
                    <source>src/ecosystem/java</source>
                  </sources>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-dependency-plugin</artifactId>
            <executions>
              <execution>
                <!-- The last version of Kafka's Java client that keeps one epoch for all its transactions. -->
                <id>fetch-kafka-client</id>
                <phase>process-test-resources</phase>
                <goals>
                  <goal>copy</goal>
                </goals>
                <configuration>
                  <artifact>org.apache.kafka:kafka-clients:3.9.1</artifact>
                  <stripVersion>true</stripVersion>
                  <outputDirectory>${project.build.directory}/kafka-clients</outputDirectory>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Tests the examples in every language; see the profile of the same name in the root pom. -->
      <id>examples</id>
      <properties>
        <it.test>ExamplesIT,SameDecisionsIT,TransactionExamplesIT,ClientTransactionsIT#example*</it.test>
        <weir.it.excludedGroups/>
      </properties>
    </profile>
  </profiles>
</project>
