/** Explains the errors of the settings, servers and lifecycle of a service. */
export const serviceErrors = {
  SERVICE_ADDRESS_UNAVAILABLE: [
    '`listenHost` is not an address of this machine, and the process does not start. Use `127.0.0.1`, `0.0.0.0` or an',
    'address of this machine.',
  ],
  SERVICE_BAD_REQUEST: [
    'The server cannot accept an HTTP request, for example because its body is not valid JSON (HTTP 4xx). The message',
    'says what is wrong.',
  ],
  SERVICE_BUSY: [
    'All connections of a server are in use by requests that are being answered, so it refused another one (HTTP 503).',
    'Try again later, and send several requests over one connection.',
  ],
  SERVICE_CONFIGURATION_INVALID: [
    'The configuration of a process is invalid, and the process ends with exit code 78. The message names every',
    'problem with the file or variable that it comes from. The supervisor restarts the process within its restart',
    'budget, then marks it as failed.',
  ],
  SERVICE_DRAIN_TIMEOUT: [
    'A process was asked to stop, but did not finish its work in time. It ended with exit code 1, and work in progress',
    'is lost. The log before this line shows what did not finish.',
  ],
  SERVICE_HOST_FORBIDDEN: [
    'A server on this machine was called by a name that others can own (HTTP 421). A web page could otherwise reach it',
    'by letting its own name point to this machine. Use `localhost` or the IP address; if a proxy passes its name on,',
    'add that to `allowedHosts`.',
  ],
  SERVICE_INTERNAL: [
    'The server failed to answer (HTTP 500). You can retry the request; the log of the process contains the error.',
  ],
  SERVICE_KEY_REQUIRED: [
    'The API requires a key, and the request had no valid one (HTTP 401). Pass `--key-file FILE` to a `windlass`',
    'command; from another client, send the header `Authorization: Bearer KEY`.',
  ],
  SERVICE_NO_SUCH_ROUTE: ['The server has no route for this method and path (HTTP 404). Nothing was done. Check both.'],
  SERVICE_ORIGIN_FORBIDDEN: [
    'A web page from an origin that is not allowed sent a request that would change something; it was rejected (HTTP',
    '403). If the origin should be allowed, add it to `allowedOrigins`, where `*` stands for any text without a slash.',
  ],
  SERVICE_PORT_FORBIDDEN: [
    'The user that runs the process may not open its port, and the process does not start. Use a port of 1024 or',
    'above.',
  ],
  SERVICE_PORT_TAKEN: [
    'Another process already listens on the port, and this process does not start. Stop the other one (`ss -ltnp`',
    'names it), or choose another port.',
  ],
  SERVICE_RATE_LIMITED: [
    'A client sent more requests per second than allowed (HTTP 429). The `retry-after` header says when to continue;',
    '`rateLimitPerSecond` sets the limit.',
  ],
  SERVICE_ROLE_INSUFFICIENT: [
    'The role of the API key does not permit this request (HTTP 403). Use a key with the role that the message names.',
  ],
}
