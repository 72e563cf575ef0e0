<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.blipmq</groupId>
    <artifactId>blipmq-parent</artifactId>
    <version>2.0.0</version>
  </parent>

  <artifactId>blipmq-examples</artifactId>
  <name>BlipMQ examples</name>

  <!-- What a program of your own would have: the API comes with each of them. -->
  <dependencies>
    <!-- BlipMQ.open(): the broker inside the program. -->
    <dependency>
      <groupId>io.blipmq</groupId>
      <artifactId>blipmq-core</artifactId>
    </dependency>
    <!-- EmbeddedOptions.journaled(…): what survives the program. -->
    <dependency>
      <groupId>io.blipmq</groupId>
      <artifactId>blipmq-journal</artifactId>
    </dependency>
    <!-- BrokerSettings.withListen(…): a port for the broker inside the program. -->
    <dependency>
      <groupId>io.blipmq</groupId>
      <artifactId>blipmq-server</artifactId>
      <scope>runtime</scope>
    </dependency>
    <!-- BlipMQ.connect(…): the daemon. -->
    <dependency>
      <groupId>io.blipmq</groupId>
      <artifactId>blipmq-client</artifactId>
    </dependency>
    <!-- Codec.json(…) and the like, and Compression.zstd(), which wants zstd-jni. -->
    <dependency>
      <groupId>io.blipmq</groupId>
      <artifactId>blipmq-codecs</artifactId>
    </dependency>
    <dependency>
      <groupId>com.github.luben</groupId>
      <artifactId>zstd-jni</artifactId>
    </dependency>
    <!-- Bridge and Webhook. -->
    <dependency>
      <groupId>io.blipmq</groupId>
      <artifactId>blipmq-connectors</artifactId>
    </dependency>
    <!-- The database of ExactlyOnce. -->
    <dependency>
      <groupId>com.h2database</groupId>
      <artifactId>h2</artifactId>
      <scope>runtime</scope>
    </dependency>
    <!-- The MQTT client of EventIngestion. -->
    <dependency>
      <groupId>org.eclipse.paho</groupId>
      <artifactId>org.eclipse.paho.client.mqttv3</artifactId>
    </dependency>
  </dependencies>

  <build>
    <finalName>blipmq-examples</finalName>
    <plugins>
      <!-- To run them by hand: target/examples/blipmq-examples.jar, and in lib what it names. -->
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <outputDirectory>${project.build.directory}/examples</outputDirectory>
          <archive>
            <manifest>
              <addClasspath>true</addClasspath>
              <classpathPrefix>lib/</classpathPrefix>
              <useUniqueVersions>false</useUniqueVersions>
            </manifest>
            <manifestEntries>
              <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>libraries</id>
            <phase>package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <outputDirectory>${project.build.directory}/examples/lib</outputDirectory>
              <includeScope>runtime</includeScope>
              <useBaseVersion>true</useBaseVersion>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
