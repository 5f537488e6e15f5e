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
  <description>The agent process, its gRPC server, etcd client, commands and benchmarks.</description>

  <modules>
    <module>base</module>
    <module>etcd-client</module>
    <module>grpc</module>
    <module>member</module>
    <module>api</module>
    <module>discovery</module>
    <module>http</module>
    <module>consul</module>
    <module>dns</module>
    <module>xds</module>
    <module>eureka</module>
    <module>cli</module>
    <module>kubernetes</module>
    <module>server</module>
    <module>fleet</module>
    <module>bench</module>
  </modules>
</project>
