<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.rollcall</groupId>
    <artifactId>rollcall</artifactId>
    <version>0.6.0</version>
  </parent>
  <artifactId>rollcall-agent-parent</artifactId>
  <packaging>pom</packaging>
  <name>Rollcall :: agent</name>
  <description>The agent process: transport, store, discovery, adapters and commands.</description>

  <modules>
    <module>transport</module>
    <module>store-client</module>
    <module>store</module>
    <module>discovery</module>
    <module>adapters/http</module>
    <module>adapters/consul</module>
    <module>adapters/eureka</module>
    <module>adapters/dns</module>
    <module>adapters/xds</module>
    <module>cli</module>
    <module>adapters/kubernetes</module>
    <module>server</module>
    <module>testing/bench</module>
  </modules>
</project>
