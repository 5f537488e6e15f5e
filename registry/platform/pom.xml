<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.rollcall</groupId>
    <artifactId>rollcall-registry-parent</artifactId>
    <version>0.6.0</version>
  </parent>
  <artifactId>rollcall-registry-platform</artifactId>
  <name>Rollcall :: registry :: platform</name>
  <description>What every layer needs of its process: the event loop, heap shares, metrics, signals and the syntax of settings.</description>

  <dependencies>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-client</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-storage-files</artifactId>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-core</artifactId>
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
      <groupId>org.yaml</groupId>
      <artifactId>snakeyaml</artifactId>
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
                  <message>registry/platform may depend only on the modules that docs/internals/architecture.md shows</message>
                  <includes>
                    <include>dev.rollcall:rollcall-client</include>
                    <include>dev.rollcall:rollcall-storage-files</include>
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
      </dependencies>
    </profile>
  </profiles>
</project>
