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

  <artifactId>blipmq-compatibility</artifactId>
  <name>BlipMQ compatibility checks</name>

  <properties>
    <!-- The nodes of a cluster run in the tests' JVM, and Ratis needs it. -->
    <test.jvm.unsafe>allow</test.jvm.unsafe>
    <!-- Some examples leave their temporary folder behind. -->
    <test.jvm.args>-Djava.io.tmpdir=${project.basedir}/target</test.jvm.args>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.blipmq</groupId>
      <artifactId>blipmq-cli</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.blipmq</groupId>
      <artifactId>blipmq-codecs</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.blipmq</groupId>
      <artifactId>blipmq-micrometer</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.blipmq</groupId>
      <artifactId>blipmq-opentelemetry</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.blipmq</groupId>
      <artifactId>blipmq-junit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.blipmq</groupId>
      <artifactId>blipmq-spring-boot-starter</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-health</artifactId>
      <version>${spring-boot.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId>
      <artifactId>spring-boot-testcontainers</artifactId>
      <version>${spring-boot.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.blipmq</groupId>
      <artifactId>blipmq-ratis</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- What the examples of releases use. -->
    <dependency>
      <groupId>com.github.luben</groupId>
      <artifactId>zstd-jni</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.h2database</groupId>
      <artifactId>h2</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.eclipse.paho</groupId>
      <artifactId>org.eclipse.paho.client.mqttv3</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.blipmq</groupId>
      <artifactId>blipmq-testkit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- Only tests here, but the compiler plugin warns when this folder is missing. -->
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>empty-classes</id>
            <phase>generate-resources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <mkdir dir="${project.build.outputDirectory}"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
