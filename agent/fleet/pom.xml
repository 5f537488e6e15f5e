<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.rollcall</groupId>
    <artifactId>rollcall-agent-parent</artifactId>
    <version>0.6.0</version>
  </parent>
  <artifactId>rollcall-agent-fleet</artifactId>
  <name>Rollcall :: agent :: fleet</name>
  <description>Many client agents in one process, which a benchmark of agent/bench starts. Not part of an installation.</description>

  <dependencies>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-agent-server</artifactId>
    </dependency>
  </dependencies>

  <build>
    <finalName>rollcall-fleet</finalName>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <outputDirectory>${project.basedir}/../target/bench</outputDirectory>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
