<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE suppressions PUBLIC "-//Checkstyle//DTD SuppressionFilter Configuration 1.2//EN"
  "https://checkstyle.org/dtds/suppressions_1_2.dtd">
<suppressions>
  <!-- Only Maven's projects have directories for packages. The other programs are compiled or run from one directory. -->
  <suppress checks="PackageDeclaration" files="^(?!.*/src/(main|test)/java/)"/>
</suppressions>
