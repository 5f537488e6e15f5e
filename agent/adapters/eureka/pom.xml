<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.rollcall</groupId>
    <artifactId>rollcall-agent-parent</artifactId>
    <version>0.6.0</version>
  </parent>

  <artifactId>rollcall-agent-eureka</artifactId>
  <name>Rollcall :: agent :: eureka</name>
  <description>The adapter for Eureka's API.</description>

  <dependencies>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-agent-discovery</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-agent-api</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-web</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>module-dependencies</id>
            <configuration>
              <rules>
                <bannedDependencies>
                  <message>agent/eureka may use agent/discovery and agent/api, but no other adapter and no member</message>
                  <includes>
                    <include>dev.rollcall:rollcall-agent-discovery</include>
                    <include>dev.rollcall:rollcall-agent-api</include>
                    <include>dev.rollcall:rollcall-agent-grpc</include>
                    <include>dev.rollcall:rollcall-agent-client</include>
                    <include>dev.rollcall:rollcall-agent-base</include>
                    <include>dev.rollcall:rollcall-registry</include>
                    <include>dev.rollcall:rollcall-registry-core</include>
                    <include>dev.rollcall:rollcall-model</include>
                    <include>dev.rollcall:rollcall-resolver</include>
                    <include>dev.rollcall:rollcall-net</include>
                    <include>dev.rollcall:rollcall-client</include>
                    <include>dev.rollcall:rollcall-storage-api</include>
                  </includes>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
