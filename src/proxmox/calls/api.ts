/**
 * Shared by the files in `calls/`: the typed proxy that builds a Proxmox request, and helpers for its response.
 *
 * Proxmox performs a write either immediately (use `send`) or as a background task (use `startTask`), in which case it
 * returns the task's ID, the UPID. If the response to a write can't be parsed, the write may still have happened. We
 * throw `OutcomeUnknown` in that case, so that callers don't send it again.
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

/** The paths added in Proxmox VE 9. The types of the `proxmox-api` package only cover version 8. */
interface NewPaths {
  cluster: {
    ha: {
      rules: Proxmox.Api['cluster']['ha']['groups']
      status: Record<'arm-ha' | 'disarm-ha', { $post(): unknown }>
    }
  }
}

/**
 * The request builder from `proxmox-api`, used like `api.nodes.$('pve1').status.$get()`.
 *
 * We only use the paths from that package's types. Parameters and responses vary between Proxmox versions, so every
 * response is parsed with a schema from `replies/`.
 */
export type Api = Paths<Proxmox.Api & NewPaths>

/** Keeps the path tree of `T`, but loosens its `$(id)` segments and its methods (`$get`, `$post` and so on). */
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

/** Returns a guest's API path. It is typed as a VM's, since containers support most of the same calls. */
export const guestAt = (api: Api, { node, kind, vmid }: GuestRef): Vm => api.nodes.$(node)[kind].$(vmid) as Vm

export interface Client {
  pace: Pace
  /** Returns the request builder for a single call with these options. */
  api(options?: RequestOptions): Api
  /** Opens a WebSocket to an endpoint. Aborting `signal` destroys the connection. */
  openSocket(endpoint: string, pathWithQuery: string, signal?: AbortSignal): Promise<WebSocket>
  /** Parses the response to a read. Use `select` to access fields that Proxmox sends alongside `data`. */
  read<T>(schema: z.ZodType<T>, call: Promise<ApiReply>, select?: (reply: ApiReply) => unknown): Promise<T>
}

/** Parses the response to a write. Throws `OutcomeUnknown` if it doesn't match the schema. */
export async function parseWritten<T>(schema: z.ZodType<T>, call: Promise<ApiReply>): Promise<T> {
  const reply = await call
  try {
    return parseReply(schema, reply)
  } catch (error) {
    throw new OutcomeUnknown(reply, reply.endpoint, error)
  }
}

/** Awaits a call that starts a task, and returns the task's UPID. */
export const startTask = (call: Promise<ApiReply>): Promise<string> => parseWritten(UpidReply, call)

/** Awaits a write that Proxmox performs immediately. The response is ignored, since it carries no information. */
export async function send(call: Promise<ApiReply>): Promise<void> {
  await call
}
