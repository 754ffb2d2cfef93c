<?xml version="1.0" encoding="utf-8"?>
<!-- https://learn.microsoft.com/dotnet/fundamentals/package-validation/diagnostic-ids -->
<Suppressions xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xmlns:xsd="http://www.w3.org/2001/XMLSchema">
  <Suppression>
    <DiagnosticId>CP0002</DiagnosticId>
    <Target>M:Cluster.Model.PinOptions.get_KeepsLabels</Target>
    <Left>lib/net11.0/Cluster.Model.dll</Left>
    <Right>lib/net11.0/Cluster.Model.dll</Right>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <Suppression>
    <DiagnosticId>CP0002</DiagnosticId>
    <Target>M:Cluster.Model.PinOptions.set_KeepsLabels(System.Boolean)</Target>
    <Left>lib/net11.0/Cluster.Model.dll</Left>
    <Right>lib/net11.0/Cluster.Model.dll</Right>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
</Suppressions>
