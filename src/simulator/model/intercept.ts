/** How a test or a fault gets between a client and the API. */

import type { Duplex } from 'node:stream'
import type { Reply } from '../base/reply.ts'

export type Method = 'GET' | 'POST' | 'PUT' | 'DELETE'

/** A call before it is carried out. */
export interface InterceptedCall {
  method: Method
  /** Without `/api2/json`. */
  path: string
  params: Readonly<Record<string, unknown>>
  /** The connection of the client, for answers that are cut or never come. */
  socket: Duplex
}

/** Stands between the HTTP server and the API. `carryOut` does what the client has asked for, and returns the answer. */
export type Intercept = (call: InterceptedCall, carryOut: () => Promise<Reply>) => Promise<Reply>
