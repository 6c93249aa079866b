<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>ninebark</groupId>
    <artifactId>ninebark</artifactId>
    <version>0.5.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>ninebark-sizing</artifactId>
  <description>The space, protection and load of an installation before it is bought or changed</description>

  <properties>
    <ninebark.test-folder>${project.basedir}/..</ninebark.test-folder>
    <!-- The tests of this module compare it with commands and real stores, so they lie in deploy/src/test. -->
    <failIfNoTests>false</failIfNoTests>
  </properties>

  <dependencies>
    <dependency>
      <groupId>ninebark</groupId>
      <artifactId>ninebark-durability</artifactId>
    </dependency>
    <dependency>
      <groupId>ninebark</groupId>
      <artifactId>ninebark-metadata</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>ninebark</groupId>
      <artifactId>ninebark-storage-node</artifactId>
      <version>${project.version}</version>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
