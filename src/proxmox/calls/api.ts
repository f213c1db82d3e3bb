/**
 * What the files in calls/ share: the typed proxy that builds a request, and the helpers that read its answer.
 *
 * Proxmox carries out a write either at once (`send`) or as a background task (`startTask`), whose id, the UPID, it
 * returns. An unreadable answer to a write is not an ordinary failure, because the write may have happened. It becomes
 * `OutcomeUnknown`, so that nobody sends it again.
 */
import type { Proxmox } from 'proxmox-api'
import type { WebSocket } from 'undici'
import type { z } from 'zod'
import { OutcomeUnknown } from '../errors/errors.ts'
import type { RequestOptions } from '../http/engine.ts'
import type { Pace } from '../http/pace.ts'
import type { Params } from '../http/params.ts'
import { parseReply } from '../replies/parse.ts'
import type { ApiReply } from '../replies/reply.ts'
import type { GuestRef } from '../replies/resources.ts'
import { UpidReply } from '../replies/task.ts'

/** The paths of Proxmox VE 9 that proxmox-api does not know: its types are those of version 8. */
interface NewPaths {
  cluster: {
    ha: {
      rules: Proxmox.Api['cluster']['ha']['groups']
      status: Record<'arm-ha' | 'disarm-ha', { $post(): unknown }>
    }
  }
}

/**
 * proxmox-api's proxy: `api.nodes.$('pve1').status.$get()`. Only the paths are taken from its types. What Proxmox accepts and
 * answers differs between versions, so every answer is parsed with a schema of replies/.
 */
export type Api = Paths<Proxmox.Api & NewPaths>

type Paths<T> = {
  readonly [K in keyof T]: K extends '$'
    ? T[K] extends (id: never) => infer Below
      ? (id: string | number) => Paths<Below>
      : never
    : K extends `$${string}`
      ? (params?: Params) => Promise<ApiReply>
      : Paths<T[K]>
}

type Vm = ReturnType<ReturnType<Api['nodes']['$']>['qemu']['$']>

/** The calls about a guest. Containers have most of those of VMs. */
export const guestAt = (api: Api, { node, kind, vmid }: GuestRef): Vm => api.nodes.$(node)[kind].$(vmid) as Vm

export interface Client {
  pace: Pace
  /** The API for one call. */
  api(options?: RequestOptions): Api
  /** `signal` destroys the connection. */
  openSocket(endpoint: string, pathWithQuery: string, signal?: AbortSignal): Promise<WebSocket>
  /** Parses the answer to a call that changes nothing. `select` also gives access to what Proxmox sends in addition to the data. */
  read<T>(schema: z.ZodType<T>, call: Promise<ApiReply>, select?: (reply: ApiReply) => unknown): Promise<T>
}

/** Parses the answer to a call that has changed something. @throws OutcomeUnknown if it is unreadable */
export async function parseWritten<T>(schema: z.ZodType<T>, call: Promise<ApiReply>): Promise<T> {
  const reply = await call
  try {
    return parseReply(schema, reply)
  } catch (error) {
    throw new OutcomeUnknown(reply, reply.endpoint, error)
  }
}

/** For a call that starts a task. Returns the UPID. */
export const startTask = (call: Promise<ApiReply>): Promise<string> => parseWritten(UpidReply, call)

/** For a call that Proxmox carries out at once. Its answer says nothing: the effect shows in the configuration. */
export async function send(call: Promise<ApiReply>): Promise<void> {
  await call
}
