<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.rollcall</groupId>
    <artifactId>rollcall-registry-parent</artifactId>
    <version>0.6.0</version>
  </parent>
  <artifactId>rollcall-resolver</artifactId>
  <name>Rollcall :: registry :: resolver</name>
  <description>Sends the requests of a Vert.x HTTP client to services by name.</description>

  <dependencies>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-core</artifactId>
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
      <!-- For RollcallMetrics; supplied by applications that use it. -->
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-core</artifactId>
      <scope>provided</scope>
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
                  <message>registry/resolver may use registry/client, vertx-core and slf4j-api only, because gateways embed this jar</message>
                  <searchTransitive>true</searchTransitive>
                  <excludes>
                    <exclude>*:*:*:jar:compile</exclude>
                    <exclude>*:*:*:jar:runtime</exclude>
                  </excludes>
                  <includes>
                    <include>dev.rollcall:rollcall-client</include>
                    <include>io.vertx:vertx-core</include>
                    <include>io.vertx:vertx-core-logging</include>
                    <include>io.netty:*</include>
                    <include>com.fasterxml.jackson.core:jackson-core</include>
                    <include>org.slf4j:slf4j-api</include>
                    <include>org.jspecify:jspecify</include>
                  </includes>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>test-fixtures</id>
      <activation>
        <property>
          <name>!maven.test.skip</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>ch.qos.logback</groupId>
          <artifactId>logback-classic</artifactId>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>dev.rollcall</groupId>
          <artifactId>rollcall-client</artifactId>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
