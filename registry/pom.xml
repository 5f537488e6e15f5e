<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.rollcall</groupId>
    <artifactId>rollcall</artifactId>
    <version>0.6.0</version>
  </parent>
  <artifactId>rollcall-registry-parent</artifactId>
  <packaging>pom</packaging>
  <name>Rollcall :: registry</name>
  <description>Service discovery: its model, its core, and the libraries for applications.</description>

  <modules>
    <module>client</module>
    <module>resolver</module>
    <module>platform</module>
    <module>model</module>
    <module>core</module>
  </modules>
</project>
