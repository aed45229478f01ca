<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.weir</groupId>
    <artifactId>weir</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>test-kit</artifactId>
  <description>Test support that needs no Weir code: waiting, free ports and a TCP proxy. It has only test sources.</description>

  <properties>
    <maven.deploy.skip>true</maven.deploy.skip>
    <weir.test-jar.phase>package</weir.test-jar.phase>
  </properties>
</project>
