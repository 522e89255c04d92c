/** Options for undici's `EnvHttpProxyAgent`, because Node's own `fetch` ignores the proxy variables. */
export function proxyOptions(): { httpProxy: string; httpsProxy: string; proxyTunnel: boolean } {
  // Many proxies allow tunnels only for HTTPS.
  return { httpProxy: proxyFor('http'), httpsProxy: proxyFor('https'), proxyTunnel: false };
}

/** Reads the proxy variable as curl does, with an optional scheme. Returns an empty string if unset. */
function proxyFor(scheme: string): string {
  const proxy = process.env[`${scheme}_proxy`] || process.env[`${scheme.toUpperCase()}_PROXY`] || '';
  return proxy === '' || proxy.includes('://') ? proxy : `http://${proxy}`;
}
