//! The jobs that explain a finding, if its source is authorised to do them.

wardmesh_common::closed_set! {
    /// The job that a host is authorised to do. The order is stored, so a new one goes last.
    pub enum HostRole {
        /// A vulnerability or discovery scanner.
        Scanner = "scanner",
        /// A server that polls many hosts.
        Monitoring = "monitoring",
        /// A web proxy.
        Proxy = "proxy",
        /// A DHCP server.
        DhcpServer = "dhcp-server",
        /// A resolver that DHCP or router advertisements may name.
        DnsServer = "dns-server",
        /// A gateway or IPv6 router.
        Router = "router",
        /// A server of infusion pumps.
        PumpServer = "pump-server",
        /// A host from which others are administered or updated. Since apply version 7.
        Administration = "administration",
    }
}
