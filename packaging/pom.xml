<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.weir</groupId>
    <artifactId>weir</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>packaging</artifactId>
  <packaging>pom</packaging>

  <description>Collects the release artifacts in target/dist.</description>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
    <!-- A reference to an image in a registry, or tar://FILE for a local archive. It needs glibc and sh. -->
    <weir.image.base>debian:12-slim</weir.image.base>
  </properties>

  <dependencies>
    <!-- These dependencies only ensure that the modules are built first. -->
    <dependency>
      <groupId>dev.weir</groupId>
      <artifactId>broker-node</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>dev.weir</groupId>
      <artifactId>test-server</artifactId>
      <version>${project.version}</version>
      <type>pom</type>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>collect</id>
            <phase>prepare-package</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <executable>sh</executable>
              <arguments>
                <argument>${project.basedir}/collect.sh</argument>
                <argument>${project.version}</argument>
              </arguments>
            </configuration>
          </execution>
          <execution>
            <id>checksums</id>
            <phase>package</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <executable>sh</executable>
              <arguments>
                <argument>-ec</argument>
                <argument>export LC_ALL=C; cd target/dist; sha256sum -- * >../SHA256SUMS; mv ../SHA256SUMS .</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Adds the container image and the Python wheel; see docs/getting-started/install.md. -->
      <id>release</id>
      <dependencies>
        <dependency>
          <!-- A build tool. The test scope keeps it out of the checks for shipped libraries. -->
          <groupId>com.google.cloud.tools</groupId>
          <artifactId>jib-core</artifactId>
          <version>0.28.1</version>
          <scope>test</scope>
        </dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>wheel</id>
                <phase>prepare-package</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <executable>sh</executable>
                  <arguments>
                    <argument>python/wheel.sh</argument>
                    <argument>${project.version}</argument>
                  </arguments>
                </configuration>
              </execution>
              <execution>
                <id>image</id>
                <phase>prepare-package</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <executable>${java.home}/bin/java</executable>
                  <classpathScope>test</classpathScope>
                  <arguments>
                    <argument>-classpath</argument>
                    <classpath/>
                    <argument>image/ImageBuild.java</argument>
                    <argument>${weir.image.base}</argument>
                    <argument>${project.version}</argument>
                    <argument>${weir.commit}</argument>
                    <argument>${project.build.outputTimestamp}</argument>
                  </arguments>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
