import type { Secret } from '../../core/secret.ts'
import { type Client, send, startTask } from '../api.ts'
import type { CallOptions, Params } from '../port.ts'
import { openTerminal, type TerminalProgram } from '../terminal.ts'

export interface JoinRequest {
  /** The member where the joining host logs in as root. */
  hostname: string
  /** Of that member's certificate. */
  fingerprint: string
  /** root's, on that member. */
  password: Secret
  /** The host's address on each link of the cluster, by `link0` to `link7`. */
  links: Params
}

/** The calls that Proxmox allows only to root@pam with its password. */
export const rootWrites = ({ api, openSocket }: Client) => ({
  openTerminal: (node: string, program: TerminalProgram) => openTerminal({ api, openSocket }, node, program),
  createCluster: (params: Params, o?: CallOptions) => startTask(api(o).cluster.config.$post(params)),
  joinCluster: ({ hostname, fingerprint, password, links }: JoinRequest, o?: CallOptions) => {
    const params = { hostname, fingerprint, password: password.reveal(), ...links }
    return startTask(api(o).cluster.config.join.$post(params))
  },
  removeNode: (node: string, o?: CallOptions) => send(api(o).cluster.config.nodes.$(node).$delete()),
  /** A restart of `pveproxy` also creates the certificate of its node if it is missing (`pvecm updatecerts`). */
  restartService: (node: string, service: 'pveproxy', o?: CallOptions) =>
    startTask(api(o).nodes.$(node).services.$(service).restart.$post()),
  /** Without cleaning up the target. As root, so that the token needs no privilege for replication. */
  deleteReplication: (id: string, o?: CallOptions) => send(api(o).cluster.replication.$(id).$delete({ force: true })),
})
