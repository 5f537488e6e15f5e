<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.rollcall</groupId>
    <artifactId>rollcall</artifactId>
    <version>0.6.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>rollcall-deploy-native</artifactId>
  <name>Rollcall :: deploy :: native</name>
  <description>The native executable, deploy/target/native/rollcall. Built with -Pnative.</description>

  <properties>
    <!-- Builds only the jar, and keeps the executable that is there. -->
    <native.skip>false</native.skip>
    <native.options />
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-agent-server</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-agent-cli</artifactId>
    </dependency>
    <dependency>
      <groupId>org.graalvm.sdk</groupId>
      <artifactId>nativeimage</artifactId>
      <version>${graalvm.version}</version>
      <scope>provided</scope>
    </dependency>
  </dependencies>

  <build>
    <finalName>rollcall-native</finalName>
    <plugins>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>module-dependencies</id>
            <configuration>
              <rules>
                <bannedDependencies>
                  <message>deploy/native may depend only on the modules that docs/internals/architecture.md shows</message>
                  <includes>
                    <include>dev.rollcall:rollcall-agent-server</include>
                    <include>dev.rollcall:rollcall-agent-cli</include>
                  </includes>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-clean-plugin</artifactId>
        <configuration>
          <filesets>
            <fileset>
              <directory>${project.basedir}/../target/native</directory>
            </fileset>
          </filesets>
        </configuration>
      </plugin>
      <plugin>
        <!-- GraalVM's plugin takes its builder from Maven's environment or toolchains only, so it cannot fall back on the stand-in. -->
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>executable</id>
            <goals>
              <goal>exec</goal>
            </goals>
            <phase>package</phase>
            <configuration>
              <executable>${project.basedir}/build</executable>
              <commandlineArgs>${native.options}</commandlineArgs>
              <skip>${native.skip}</skip>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- A shorter build of a slower executable. -->
      <id>native-quick</id>
      <activation>
        <property>
          <name>native.quick</name>
        </property>
      </activation>
      <properties>
        <native.options>-Ob</native.options>
      </properties>
    </profile>
  </profiles>
</project>
