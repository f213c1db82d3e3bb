/** Types for a hook that lets a test or an injected fault delay, reject or drop calls to the simulated API. */

import type { Duplex } from 'node:stream'
import type { Reply } from '../base/reply.ts'

export type Method = 'GET' | 'POST' | 'PUT' | 'DELETE'

/** An API call that hasn't been executed yet. */
export interface InterceptedCall {
  method: Method
  /** The path without the `/api2/json` prefix. */
  path: string
  params: Readonly<Record<string, unknown>>
  /** The client's connection, for simulating responses that are cut off or never arrive. */
  socket: Duplex
}

/** A middleware between the HTTP server and the API. `carryOut` executes the call and returns its response. */
export type Intercept = (call: InterceptedCall, carryOut: () => Promise<Reply>) => Promise<Reply>
