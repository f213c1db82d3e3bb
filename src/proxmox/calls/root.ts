/**
 * The Proxmox API calls that Quorum makes as `root@pam`, mainly to create a cluster and to add or remove nodes. Proxmox
 * rejects those for every API token, even root's own, so this client logs in with the password.
 */
import type { Secret } from '../../core/secret.ts'
import type { CallOptions } from '../http/call-options.ts'
import type { Params } from '../http/params.ts'
import { type Client, send, startTask } from './api.ts'
import { openTerminal, type TerminalProgram } from './terminal.ts'

export interface JoinRequest {
  /** The existing member that the joining host logs in to as root. */
  hostname: string
  /** The SHA-256 fingerprint of that member's certificate. */
  fingerprint: string
  /** The root password of that member. */
  password: Secret
  /** The joining host's address on each cluster network link, keyed by `link0` to `link7`. */
  links: Params
}

/** The calls that need a password login as `root@pam`. */
export const rootWrites = ({ api, openSocket }: Client) => ({
  /** Runs a program, such as the package upgrade, in a root terminal on the node. */
  openTerminal: (node: string, program: TerminalProgram) => openTerminal({ api, openSocket }, node, program),
  createCluster: (params: Params, options?: CallOptions) => startTask(api(options).cluster.config.$post(params)),
  joinCluster: ({ hostname, fingerprint, password, links }: JoinRequest, options?: CallOptions) => {
    const params = { hostname, fingerprint, password: password.reveal(), ...links }
    return startTask(api(options).cluster.config.join.$post(params))
  },
  removeNode: (node: string, options?: CallOptions) => send(api(options).cluster.config.nodes.$(node).$delete()),
  /** Restarting `pveproxy` also recreates the node's certificate if it is missing (via `pvecm updatecerts`). */
  restartService: (node: string, service: 'pveproxy', options?: CallOptions) =>
    startTask(api(options).nodes.$(node).services.$(service).restart.$post()),
  /**
   * Deletes a replication job without cleaning up its target. Runs as root so that our API token doesn't need
   * replication privileges.
   */
  deleteReplication: (id: string, options?: CallOptions) =>
    send(api(options).cluster.replication.$(id).$delete({ force: true })),
})
