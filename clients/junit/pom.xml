<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.blipmq</groupId>
    <artifactId>blipmq-parent</artifactId>
    <version>2.0.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>blipmq-junit</artifactId>
  <name>BlipMQ JUnit extension</name>
  <description>A broker for each test with JUnit.</description>

  <properties>
    <publish.skip>false</publish.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.blipmq</groupId>
      <artifactId>blipmq-core</artifactId>
    </dependency>
    <dependency>
      <groupId>io.blipmq</groupId>
      <artifactId>blipmq-gateway</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
    </dependency>

    <dependency>
      <groupId>io.blipmq</groupId>
      <artifactId>blipmq-client</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
