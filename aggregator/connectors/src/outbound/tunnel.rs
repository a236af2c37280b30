//! Makes an HTTP proxy carry every request in a `CONNECT` tunnel.

use ureq::{Proxy, ProxyProtocol};

/// The same proxy, which also tunnels a plain HTTP request to `url`. By default, ureq would have it
/// forward that request, which a proxy that only allows `CONNECT` refuses.
#[must_use]
pub fn tunnelling(proxy: Proxy, url: &str) -> Proxy {
    let is_http = matches!(proxy.protocol(), ProxyProtocol::Http | ProxyProtocol::Https);
    // A copy would lose the hosts that the proxy exempts.
    let is_exempt = url.parse().is_ok_and(|uri| proxy.is_no_proxy(&uri));
    if !is_http || is_exempt {
        return proxy;
    }
    let mut copy = Proxy::builder(proxy.protocol()).host(proxy.host()).port(proxy.port());
    if let Some(name) = proxy.username() {
        copy = copy.username(name);
    }
    if let Some(password) = proxy.password() {
        copy = copy.password(password);
    }
    copy.force_tunnel(true).build().unwrap_or(proxy)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_address_and_the_login_are_kept() {
        for url in ["proxy.test", "http://a%40b:c%3Ad@proxy.test:3128", "https://a@[::1]:8443"] {
            let given = Proxy::new(url).unwrap();
            let copy = tunnelling(given.clone(), "http://receiver.test/");
            assert!(copy.force_tunnel(), "{url}");
            assert_eq!((copy.host(), copy.port()), (given.host(), given.port()));
            assert_eq!((copy.username(), copy.password()), (given.username(), given.password()));
        }
    }

    #[test]
    fn an_exempt_host_stays_exempt() {
        let given = Proxy::builder(ProxyProtocol::Http).no_proxy("*.test").build().unwrap();
        let url = "http://receiver.test/";
        assert!(tunnelling(given, url).is_no_proxy(&url.parse().unwrap()));
    }
}
