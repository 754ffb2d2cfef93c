<?xml version="1.0" encoding="utf-8"?>
<!-- https://learn.microsoft.com/dotnet/fundamentals/package-validation/diagnostic-ids -->
<Suppressions xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xmlns:xsd="http://www.w3.org/2001/XMLSchema">
  <Suppression>
    <DiagnosticId>CP0002</DiagnosticId>
    <Target>M:Libp2p.Kademlia.KademliaOptions.get_ProviderAddressTtl</Target>
    <Left>lib/net11.0/Libp2p.dll</Left>
    <Right>lib/net11.0/Libp2p.dll</Right>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <Suppression>
    <DiagnosticId>CP0002</DiagnosticId>
    <Target>M:Libp2p.Kademlia.KademliaOptions.set_ProviderAddressTtl(System.TimeSpan)</Target>
    <Left>lib/net11.0/Libp2p.dll</Left>
    <Right>lib/net11.0/Libp2p.dll</Right>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <Suppression>
    <DiagnosticId>CP0002</DiagnosticId>
    <Target>M:Libp2p.Kademlia.RoutingTable.get_DeepestBucket</Target>
    <Left>lib/net11.0/Libp2p.dll</Left>
    <Right>lib/net11.0/Libp2p.dll</Right>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
</Suppressions>