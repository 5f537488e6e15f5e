<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.rollcall</groupId>
    <artifactId>rollcall-agent-parent</artifactId>
    <version>0.2.0</version>
  </parent>
  <artifactId>rollcall-agent-server</artifactId>
  <name>Rollcall :: agent :: server</name>
  <description>The agent process: Raft member, etcd services, HTTP APIs, DNS.</description>

  <properties>
    <!-- An installation: the launcher, the runnable jar and its libraries. -->
    <distribution.directory>${project.basedir}/../target</distribution.directory>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-net</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-raft</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-storage</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-storage-api</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-registry</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-agent-grpc</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-agent-client</artifactId>
    </dependency>
    <dependency>
      <!-- Found by ServiceLoader: an agent loads no class of it. -->
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-agent-cli</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-core</artifactId>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-web</artifactId>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-registry-prometheus</artifactId>
    </dependency>
    <dependency>
      <groupId>com.hazelcast</groupId>
      <artifactId>hazelcast</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.re2j</groupId>
      <artifactId>re2j</artifactId>
    </dependency>
    <dependency>
      <groupId>org.bouncycastle</groupId>
      <artifactId>bcprov-jdk18on</artifactId>
    </dependency>
    <dependency>
      <groupId>io.jsonwebtoken</groupId>
      <artifactId>jjwt-api</artifactId>
    </dependency>
    <dependency>
      <groupId>io.jsonwebtoken</groupId>
      <artifactId>jjwt-impl</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.jsonwebtoken</groupId>
      <artifactId>jjwt-jackson</artifactId>
      <scope>runtime</scope>
      <exclusions>
        <exclusion>
          <!-- An old version, which a program that depends on this jar would get. jackson-dataformat-yaml brings ours. -->
          <groupId>com.fasterxml.jackson.core</groupId>
          <artifactId>jackson-databind</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-native-epoll</artifactId>
      <classifier>linux-x86_64</classifier>
      <!-- Programs that depend on this jar get it from agent/grpc, in the version of Vert.x. -->
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-tcnative-boringssl-static</artifactId>
      <classifier>linux-x86_64</classifier>
      <scope>runtime</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-tcnative-boringssl-static</artifactId>
      <classifier>linux-aarch_64</classifier>
      <scope>runtime</scope>
      <exclusions>
        <exclusion>
          <groupId>*</groupId>
          <artifactId>*</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.dataformat</groupId>
      <artifactId>jackson-dataformat-yaml</artifactId>
    </dependency>
    <dependency>
      <groupId>org.yaml</groupId>
      <artifactId>snakeyaml</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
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
      <artifactId>vertx-junit5</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.etcd</groupId>
      <artifactId>jetcd-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.ecwid.consul</groupId>
      <artifactId>consul-api</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.vertx</groupId>
      <artifactId>vertx-consul-client</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-launcher</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit5</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <finalName>rollcall</finalName>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
        <excludes>
          <exclude>**/version.properties</exclude>
        </excludes>
      </resource>
      <resource>
        <directory>src/main/resources</directory>
        <includes>
          <include>**/version.properties</include>
        </includes>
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
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>module-dependencies</id>
            <goals>
              <goal>enforce</goal>
            </goals>
            <configuration>
              <rules>
                <bannedDependencies>
                  <message>agent/server may use raft, storage, storage/api, registry, registry/net, agent/grpc and agent/client, and agent/cli in runtime scope only</message>
                  <excludes>
                    <exclude>dev.rollcall:*:*:jar:compile</exclude>
                    <exclude>dev.rollcall:*:*:jar:runtime</exclude>
                  </excludes>
                  <includes>
                    <include>dev.rollcall:rollcall-net</include>
                    <include>dev.rollcall:rollcall-raft</include>
                    <include>dev.rollcall:rollcall-storage</include>
                    <include>dev.rollcall:rollcall-storage-api</include>
                    <include>dev.rollcall:rollcall-registry</include>
                    <include>dev.rollcall:rollcall-agent-grpc</include>
                    <include>dev.rollcall:rollcall-agent-client</include>
                    <include>dev.rollcall:rollcall-agent-cli:*:jar:runtime</include>
                  </includes>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <!-- Real processes run the jar as it is shipped. -->
          <systemPropertyVariables>
            <rollcall.jar>${distribution.directory}/rollcall.jar</rollcall.jar>
          </systemPropertyVariables>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <outputDirectory>${distribution.directory}</outputDirectory>
          <archive>
            <manifest>
              <mainClass>dev.rollcall.agent.Main</mainClass>
              <addClasspath>true</addClasspath>
              <classpathPrefix>lib/</classpathPrefix>
            </manifest>
            <manifestEntries>
              <!-- Netty and SQLite load native code: newer JDKs warn unless the jar says so. -->
              <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
              <!-- Present in a checkout only. -->
              <Class-Path>bench/rollcall-bench.jar</Class-Path>
            </manifestEntries>
          </archive>
        </configuration>
        <executions>
          <execution>
            <id>test-fixtures</id>
            <goals>
              <goal>test-jar</goal>
            </goals>
            <configuration>
              <outputDirectory>${project.build.directory}</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-resources-plugin</artifactId>
        <executions>
          <execution>
            <id>launcher</id>
            <goals>
              <goal>copy-resources</goal>
            </goals>
            <phase>package</phase>
            <configuration>
              <outputDirectory>${distribution.directory}</outputDirectory>
              <resources>
                <resource>
                  <directory>src/main/scripts</directory>
                </resource>
              </resources>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Removes the jars of an earlier build, which may have other versions. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-clean-plugin</artifactId>
        <executions>
          <execution>
            <id>empty-lib</id>
            <goals>
              <goal>clean</goal>
            </goals>
            <phase>prepare-package</phase>
            <configuration>
              <excludeDefaultDirectories>true</excludeDefaultDirectories>
              <filesets>
                <fileset>
                  <directory>${distribution.directory}/lib</directory>
                </fileset>
              </filesets>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>lib</id>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <phase>package</phase>
            <configuration>
              <outputDirectory>${distribution.directory}/lib</outputDirectory>
              <includeScope>runtime</includeScope>
              <excludeGroupIds>org.bouncycastle</excludeGroupIds>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- Copies BouncyCastle without signatures: AppCDS archives no classes of signed jars, and verifying them takes 0.4 s. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>unsigned-lib</id>
            <goals>
              <goal>run</goal>
            </goals>
            <phase>package</phase>
            <configuration>
              <target>
                <macrodef name="copy-unsigned">
                  <attribute name="artifact" />
                  <sequential>
                    <basename property="@{artifact}.name" file="${org.bouncycastle:@{artifact}:jar}" />
                    <jar destfile="${distribution.directory}/lib/${@{artifact}.name}" modificationtime="0">
                      <zipfileset src="${org.bouncycastle:@{artifact}:jar}" excludes="META-INF/MANIFEST.MF,META-INF/*.SF,META-INF/*.DSA,META-INF/*.RSA" />
                      <manifest>
                        <attribute name="Multi-Release" value="true" />
                      </manifest>
                    </jar>
                  </sequential>
                </macrodef>
                <copy-unsigned artifact="bcprov-jdk18on" />
                <copy-unsigned artifact="bcpkix-jdk18on" />
                <copy-unsigned artifact="bcutil-jdk18on" />
                <!-- The driver loads these directly, instead of unpacking its copy at each start. -->
                <unzip src="${org.xerial:sqlite-jdbc:jar}" dest="${distribution.directory}/lib/sqlite">
                  <patternset includes="org/sqlite/native/Linux/x86_64/*,org/sqlite/native/Linux/aarch64/*" />
                  <globmapper from="org/sqlite/native/Linux/*" to="*" />
                </unzip>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- A build without tests, such as the one of the script "rollcall", creates no test-jar. -->
      <id>test-fixtures</id>
      <activation>
        <property>
          <name>!maven.test.skip</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>dev.rollcall</groupId>
          <artifactId>rollcall-registry</artifactId>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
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
