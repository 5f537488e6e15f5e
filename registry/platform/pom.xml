<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.rollcall</groupId>
    <artifactId>rollcall-agent-parent</artifactId>
    <version>0.6.0</version>
  </parent>
  <artifactId>rollcall-agent-base</artifactId>
  <name>Rollcall :: agent :: base</name>
  <description>What all parts of the agent and its client share: calls, callers, status codes, TLS, host names, metrics.</description>

  <dependencies>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-net</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-storage-api</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-core</artifactId>
    </dependency>
    <dependency>
      <groupId>org.bouncycastle</groupId>
      <artifactId>bcpkix-jdk18on</artifactId>
    </dependency>
    <dependency>
      <!-- Only an agent serves metrics. -->
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-registry-prometheus</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
        <filtering>true</filtering>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <!-- Sets build.commit: 12 hex digits, with "-dirty" if tracked files are changed, or "unknown". -->
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>build-helper-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>build-commit</id>
            <goals>
              <goal>bsh-property</goal>
            </goals>
            <phase>generate-resources</phase>
            <configuration>
              <source><![CDATA[
                commit = "unknown";
                try {
                    // With an explicit directory, Git does not describe a repository around an unpacked source archive.
                    String[] command = {"git", "--git-dir=.git", "--work-tree=.", "describe", "--always", "--dirty", "--abbrev=12", "--exclude=*"};
                    Process git = new ProcessBuilder(command)
                            .directory(new File(project.getBasedir(), "../.."))
                            .redirectError(ProcessBuilder.Redirect.DISCARD)
                            .start();
                    String line = new BufferedReader(new InputStreamReader(git.getInputStream())).readLine();
                    if (line != null) commit = line.substring(0, 12) + (line.endsWith("-dirty") ? "-dirty" : "");
                } catch (IOException e) {
                    log.info("The commit of this build is unknown: " + e.getMessage());
                }
                project.getProperties().setProperty("build.commit", commit);
              ]]></source>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>module-dependencies</id>
            <configuration>
              <rules>
                <bannedDependencies>
                  <message>agent/base may use storage/api and registry/common only</message>
                  <includes>
                    <include>dev.rollcall:rollcall-net</include>
                    <include>dev.rollcall:rollcall-storage-api</include>
                  </includes>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <goals>
              <goal>test-jar</goal>
            </goals>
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
          <groupId>dev.rollcall</groupId>
          <artifactId>rollcall-net</artifactId>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
