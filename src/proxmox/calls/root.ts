/**
 * The calls that Quorum makes as root@pam, mainly to create a cluster and to add or remove its nodes. Proxmox refuses
 * those to every API token, even to one of root, so this client logs in with the password.
 */
import type { Secret } from '../../core/secret.ts'
import type { CallOptions } from '../http/call-options.ts'
import type { Params } from '../http/params.ts'
import { type Client, send, startTask } from './api.ts'
import { openTerminal, type TerminalProgram } from './terminal.ts'

export interface JoinRequest {
  /** The member where the joining host logs in as root. */
  hostname: string
  /** The SHA-256 fingerprint of that member's certificate. */
  fingerprint: string
  /** The password of root on that member. */
  password: Secret
  /** The host's address on each link of the cluster, by `link0` to `link7`. */
  links: Params
}

/** The calls that Proxmox allows only to root@pam with its password. */
export const rootWrites = ({ api, openSocket }: Client) => ({
  openTerminal: (node: string, program: TerminalProgram) => openTerminal({ api, openSocket }, node, program),
  createCluster: (params: Params, options?: CallOptions) => startTask(api(options).cluster.config.$post(params)),
  joinCluster: ({ hostname, fingerprint, password, links }: JoinRequest, options?: CallOptions) => {
    const params = { hostname, fingerprint, password: password.reveal(), ...links }
    return startTask(api(options).cluster.config.join.$post(params))
  },
  removeNode: (node: string, options?: CallOptions) => send(api(options).cluster.config.nodes.$(node).$delete()),
  /** A restart of `pveproxy` also creates the certificate of its node if it is missing (`pvecm updatecerts`). */
  restartService: (node: string, service: 'pveproxy', options?: CallOptions) =>
    startTask(api(options).nodes.$(node).services.$(service).restart.$post()),
  /** Without cleaning up the target. As root, so that the token needs no privilege for replication. */
  deleteReplication: (id: string, options?: CallOptions) =>
    send(api(options).cluster.replication.$(id).$delete({ force: true })),
})
