<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.rollcall</groupId>
    <artifactId>rollcall-agent-parent</artifactId>
    <version>0.6.0</version>
  </parent>
  <artifactId>rollcall-agent-server</artifactId>
  <name>Rollcall :: agent :: server</name>
  <description>The agent process: flags, roles, logging, and the wiring of all parts.</description>

  <properties>
    <!-- An installation: the launcher, the runnable jar and its libraries. -->
    <distribution.directory>${project.basedir}/../target</distribution.directory>
    <!-- Agents may be running from the installation, so its files are prepared here. -->
    <staging.directory>${project.build.directory}/staging</staging.directory>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-agent-adapters-http</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-agent-adapters-consul</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-agent-adapters-eureka</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-agent-adapters-dns</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-agent-adapters-xds</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-agent-store</artifactId>
    </dependency>
    <dependency>
      <!-- Found by ServiceLoader: an agent loads no class of it. -->
      <groupId>dev.rollcall</groupId>
      <artifactId>rollcall-agent-cli</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <!-- In lib, but not on the class path of the jar: see IndexLoader. -->
      <groupId>com.hazelcast</groupId>
      <artifactId>hazelcast</artifactId>
      <scope>provided</scope>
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
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-native-epoll</artifactId>
      <classifier>linux-aarch_64</classifier>
      <scope>runtime</scope>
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
      <groupId>com.github.ben-manes.caffeine</groupId>
      <artifactId>caffeine</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
  </dependencies>

  <build>
    <finalName>rollcall</finalName>
    <plugins>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <executions>
          <execution>
            <id>module-dependencies</id>
            <configuration>
              <rules>
                <bannedDependencies>
                  <message>agent/server may depend only on the modules that docs/internals/architecture.md shows</message>
                  <includes>
                    <include>dev.rollcall:rollcall-agent-adapters-http</include>
                    <include>dev.rollcall:rollcall-agent-adapters-consul</include>
                    <include>dev.rollcall:rollcall-agent-adapters-eureka</include>
                    <include>dev.rollcall:rollcall-agent-adapters-dns</include>
                    <include>dev.rollcall:rollcall-agent-adapters-xds</include>
                    <include>dev.rollcall:rollcall-agent-store</include>
                    <include>dev.rollcall:rollcall-agent-cli:*:jar:runtime</include>
                  </includes>
                </bannedDependencies>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <outputDirectory>${distribution.directory}</outputDirectory>
          <archive>
            <manifest>
              <mainClass>dev.rollcall.agent.server.Main</mainClass>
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
      </plugin>
      <plugin>
        <artifactId>maven-resources-plugin</artifactId>
        <executions>
          <execution>
            <id>launcher</id>
            <goals>
              <goal>copy-resources</goal>
            </goals>
            <phase>package</phase>
            <configuration>
              <outputDirectory>${staging.directory}</outputDirectory>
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
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>lib</id>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <phase>package</phase>
            <configuration>
              <outputDirectory>${staging.directory}/lib</outputDirectory>
              <includeScope>runtime</includeScope>
              <excludeGroupIds>org.bouncycastle</excludeGroupIds>
            </configuration>
          </execution>
          <execution>
            <id>hazelcast</id>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <phase>package</phase>
            <configuration>
              <outputDirectory>${staging.directory}/lib</outputDirectory>
              <includeGroupIds>com.hazelcast</includeGroupIds>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>prepare-installation</id>
            <goals>
              <goal>run</goal>
            </goals>
            <phase>prepare-package</phase>
            <configuration>
              <target>
                <delete dir="${staging.directory}" />
                <!-- Maven writes into an existing jar. It gets a copy, and running agents keep the file that they have opened. -->
                <copy todir="${staging.directory}" preservelastmodified="true">
                  <fileset dir="${distribution.directory}" includes="rollcall.jar" erroronmissingdir="false" />
                </copy>
                <move file="${staging.directory}/rollcall.jar" todir="${distribution.directory}" failonerror="false" quiet="true" />
              </target>
            </configuration>
          </execution>
          <execution>
            <!-- Copies BouncyCastle without signatures: AppCDS archives no classes of signed jars, and verifying them takes 0.4 s. -->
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
                    <jar destfile="${staging.directory}/lib/${@{artifact}.name}" modificationtime="0">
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
                <unzip src="${org.xerial:sqlite-jdbc:jar}" dest="${staging.directory}/lib/sqlite">
                  <patternset includes="org/sqlite/native/Linux/x86_64/*,org/sqlite/native/Linux/aarch64/*" />
                  <globmapper from="org/sqlite/native/Linux/*" to="*" />
                </unzip>
              </target>
            </configuration>
          </execution>
          <execution>
            <id>update-installation</id>
            <goals>
              <goal>run</goal>
            </goals>
            <phase>package</phase>
            <configuration>
              <target>
                <!-- Removes the jars of an earlier build, which may have other versions. -->
                <delete>
                  <fileset dir="${distribution.directory}" includes="lib/**">
                    <present present="srconly" targetdir="${staging.directory}" />
                  </fileset>
                </delete>
                <!-- Renames only the changed files, so AppCDS archives stay valid if there are none. -->
                <move todir="${distribution.directory}" includeemptydirs="false">
                  <fileset dir="${staging.directory}">
                    <different targetdir="${distribution.directory}" />
                  </fileset>
                </move>
                <chmod file="${distribution.directory}/rollcall" perm="+x" />
                <delete dir="${staging.directory}" />
                <!-- The script "rollcall" builds if a source is newer than this file. -->
                <touch file="${distribution.directory}/.built" verbose="false" />
              </target>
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
          <groupId>dev.rollcall</groupId>
          <artifactId>rollcall-agent-store</artifactId>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>dev.rollcall</groupId>
          <artifactId>rollcall-agent-store-client</artifactId>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>dev.rollcall</groupId>
          <artifactId>rollcall-client</artifactId>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
        <dependency>
          <groupId>dev.rollcall</groupId>
          <artifactId>rollcall-registry-core</artifactId>
          <type>test-jar</type>
          <scope>test</scope>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
