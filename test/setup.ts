/**
 * Runs before each test file. It removes two causes of failures that come and go, and fails any test in which Quorum
 * harms a simulated cluster.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { Server } from 'node:http'
import * as fc from 'fast-check'
import { afterAll, afterEach, beforeEach } from 'vitest'
import { HarmWatch } from './harm.ts'

// Each run of the tests tries the same inputs. `npm run proof -- properties` draws other seeds.
fc.configureGlobal({ seed: Number(process.env.PROOF_SEED ?? 1) })

/** After a stall, a server would close an idle connection just as a client of the same process sends on it. */
function keepIdleConnections(message: unknown): void {
  const { server } = message as { server: Server }
  server.keepAliveTimeout = 0
}

subscribe('http.server.request.start', keepIdleConnections)
afterAll(() => void unsubscribe('http.server.request.start', keepIdleConnections))

const harmWatch = new HarmWatch()
beforeEach(() => harmWatch.beginTest())
afterEach(() => harmWatch.endTest())
afterAll(() => harmWatch.close())
