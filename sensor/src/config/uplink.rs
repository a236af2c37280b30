//! Loads the transport and the proxy of the `[uplink]` section.

use wardmesh_common::config::{ConfigError, Layers};

use crate::uplink::UplinkConfig;
use crate::uplink::proxy::Proxy;
use crate::uplink::route::{Route, Transport};

/// Reads the transport, the proxy and its credentials.
pub(crate) fn route(uplink: &UplinkConfig, layers: &Layers) -> Result<Route, ConfigError> {
    let UplinkConfig { transport, proxy, proxy_credentials, .. } = uplink.clone();
    let mut proxy = match proxy.as_deref() {
        None => Proxy::from_environment(&layers.environment),
        Some("") => None,
        Some(_) if transport == Transport::Quic => {
            return Err(
                layers.refuse("uplink.proxy", "a proxy needs uplink.transport 'auto' or 'tcp'")
            );
        }
        Some(url) => {
            Some(url.parse::<Proxy>().map_err(|fault| layers.refuse("uplink.proxy", fault))?)
        }
    };
    if let Some(path) = proxy_credentials {
        let refuse = |fault: &str| {
            layers.refuse("uplink.proxy_credentials", format!("{}: {fault}", path.display()))
        };
        let proxy = proxy.as_mut().ok_or_else(|| refuse("set uplink.proxy too"))?;
        let text = std::fs::read_to_string(&path).map_err(|cause| refuse(&cause.to_string()))?;
        let line = text.trim_end_matches(['\r', '\n']);
        if !line.contains(':') || line.contains('\n') {
            return Err(refuse("expected one line, USER:PASSWORD"));
        }
        proxy.credentials = Some(line.into());
    }
    Ok(Route { transport, proxy })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn route(layers: &Layers) -> Result<Route, ConfigError> {
        super::route(&crate::config::Config::read(layers)?.uplink, layers)
    }

    fn layers(keys: &[(&str, &str)]) -> Layers {
        let flags = keys.iter().map(|(key, value)| (format!("uplink.{key}"), value.to_string()));
        let environment = [("HTTPS_PROXY".to_owned(), "ambient:1".to_owned())].into();
        Layers { file: None, environment, flags: flags.collect() }
    }

    #[test]
    fn the_key_overrides_the_environments_proxy() {
        let proxy = |keys: &[_]| route(&layers(keys)).unwrap().proxy.map(|proxy| proxy.address);
        assert_eq!(proxy(&[]).unwrap(), "ambient:1");
        assert_eq!(proxy(&[("proxy", "http://own:2")]).unwrap(), "own:2");
        assert_eq!(proxy(&[("proxy", "")]), None);
    }

    #[test]
    fn faults_name_the_key_and_no_output_has_the_password() {
        let cases: [&[_]; 4] = [
            &[("transport", "udp")],
            &[("proxy", "socks5://user:hunter2@p:1")],
            &[("proxy", "http://user:hunter2@p:1"), ("transport", "quic")],
            &[("proxy_credentials", "no-such-file")],
        ];
        for keys in cases {
            let error = route(&layers(keys)).unwrap_err().to_string();
            assert!(error.contains(&format!("'uplink.{}'", keys[0].0)), "{error}");
            assert!(
                !(error + &layers(keys).show(true, Default::default()).unwrap())
                    .contains("hunter2")
            );
        }
    }
}
