/** A fake Proxmox host that records what is sent to it, so that tests can check what Quorum reveals to a host. */
import { once } from 'node:events'
import { createServer, type Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import type { NodeCertificate } from '../../../src/simulator/model/model.ts'
import { makeAuthority, makeNodeCertificate } from '../../../src/simulator/system/pki.ts'

/** Creates a certificate like the one that Proxmox VE generates for a node. */
export async function makeHostCertificate(name: string): Promise<NodeCertificate> {
  const authority = await makeAuthority('recording-host', Date.now())
  return makeNodeCertificate(authority, { name, domain: 'lab.test', ip: '127.0.0.1' }, Date.now())
}

/** An HTTPS server that records every connection and request. */
export class RecordingHost {
  connectionCount = 0
  /** Each request as one string, including its headers and body. */
  readonly requests: string[] = []
  /** The `data` to respond with, by the path after `/api2/json`. Other paths return 404. */
  answers: Record<string, unknown> = {}
  readonly #server: Server

  private constructor({ key, pem }: NodeCertificate) {
    this.#server = createServer({ key, cert: pem }, async (request, response) => {
      this.requests.push([request.method, request.url, ...request.rawHeaders, await text(request)].join(' '))
      const data = this.answers[request.url!.replace('/api2/json', '')]
      response.writeHead(data === undefined ? 404 : 200, { connection: 'close' }).end(JSON.stringify({ data }))
    })
    this.#server.on('connection', () => this.connectionCount++)
  }

  static async start(certificate: NodeCertificate): Promise<RecordingHost> {
    const host = new RecordingHost(certificate)
    await once(host.#server.listen(0, '127.0.0.1'), 'listening')
    return host
  }

  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  /** Makes the server respond like a Proxmox VE host with this name that accepts any password. */
  actAs(name: string): void {
    this.answers = {
      '/access/domains': [{ realm: 'pve', type: 'pve' }],
      '/access/ticket': { ticket: 'PVE:root@pam:ticket', CSRFPreventionToken: 'csrf' },
      '/version': { version: '9.2.11', release: '9.2', repoid: '0' },
      '/cluster/status': [{ type: 'node', id: `node/${name}`, name, local: 1, online: 1, nodeid: 0 }],
    }
  }

  showCertificate({ key, pem }: NodeCertificate): void {
    this.#server.setSecureContext({ key, cert: pem })
  }

  close(): void {
    this.#server.close()
    this.#server.closeAllConnections()
  }
}
