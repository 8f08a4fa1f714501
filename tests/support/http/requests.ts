/** Creates a request like the server does. */
export function request(method: string, path: string, body?: BodyInit): Request {
  return new Request(`http://node.example:8081${path}`, { method, body });
}
