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

  <artifactId>blipmq-console</artifactId>
  <name>BlipMQ console</name>
  <description>The web console of a broker.</description>

  <properties>
    <publish.skip>false</publish.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.blipmq</groupId>
      <artifactId>blipmq-gateway</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!--
        The page's libraries, next to its own files: as modules, they import each other by relative
        paths. Only what the page loads is packed.
      -->
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>page-libraries</id>
            <phase>generate-resources</phase>
            <goals>
              <goal>unpack</goal>
            </goals>
            <configuration>
              <artifactItems>
                <artifactItem>
                  <groupId>org.webjars.npm</groupId>
                  <artifactId>lit-html</artifactId>
                  <version>${lit-html.version}</version>
                  <includes>**/${lit-html.version}/lit-html.js,**/${lit-html.version}/directive.js,**/${lit-html.version}/directive-helpers.js,**/${lit-html.version}/directives/repeat.js,**/${lit-html.version}/LICENSE</includes>
                </artifactItem>
                <artifactItem>
                  <groupId>org.webjars.npm</groupId>
                  <artifactId>uplot</artifactId>
                  <version>${uplot.version}</version>
                  <includes>**/uPlot.esm.js,**/uPlot.min.css,**/LICENSE</includes>
                </artifactItem>
              </artifactItems>
              <outputDirectory>${project.build.directory}/webjars</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!--
        Puts the libraries into the page's folder, and writes the version that is in the paths of its files:
        a digest of all of them.
      -->
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>page-version</id>
            <phase>process-resources</phase>
            <goals>
              <goal>run</goal>
            </goals>
            <configuration>
              <target>
                <property name="page" location="${project.build.outputDirectory}/io/blipmq/console/page"/>
                <property name="webjars" location="${project.build.directory}/webjars/META-INF/resources/webjars"/>
                <property name="lit" location="${webjars}/lit-html/${lit-html.version}"/>
                <property name="uplot" location="${webjars}/uplot/${uplot.version}"/>
                <copy todir="${page}">
                  <fileset dir="${lit}" includes="**/*.js"/>
                  <fileset dir="${uplot}/dist"/>
                </copy>
                <copy file="${lit}/LICENSE" tofile="${project.build.outputDirectory}/META-INF/LICENSE-lit-html"/>
                <copy file="${uplot}/LICENSE" tofile="${project.build.outputDirectory}/META-INF/LICENSE-uPlot"/>
                <mkdir dir="${project.build.directory}/checksums"/>
                <checksum algorithm="MD5" totalproperty="digest" forceoverwrite="yes"
                    todir="${project.build.directory}/checksums">
                  <fileset dir="${page}" excludes="version.txt"/>
                </checksum>
                <echo file="${page}/version.txt">${digest}</echo>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
