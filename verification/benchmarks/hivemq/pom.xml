<?xml version="1.0" encoding="UTF-8"?>
<!-- HiveMQ CE with what it was released with; no module of the build, whose versions are others. -->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.blipmq</groupId>
  <artifactId>blipmq-benchmarks-hivemq</artifactId>
  <version>2.0.0</version>

  <dependencies>
    <dependency>
      <groupId>com.hivemq</groupId>
      <artifactId>hivemq-community-edition-embedded</artifactId>
      <version>2026.5</version> <!-- The extension SDK of 2026.6 is not available. -->
    </dependency>
  </dependencies>
</project>
