/**
 * Node loads this into each Quorum that the suite starts. It passes Proxmox's answers to the suite, by undici's
 * diagnostics channels, so that Quorum needs no test mode and no proxy. It also ends the process if the suite is
 * killed.
 */
import { subscribe } from 'node:diagnostics_channel'
import type { ApiAnswer } from './call-shapes.ts'

interface RequestEvent {
  request: { method: string; path: string }
  response: { statusCode: number }
  chunk: Buffer
}

const apiRoot = '/api2/json'
const unfinished = new WeakMap<object, { status: number; chunks: Buffer[] }>()

const on = (name: string, listener: (event: RequestEvent) => void) =>
  subscribe(`undici:request:${name}`, (event) => listener(event as RequestEvent))

on('headers', ({ request, response }) => {
  if (request.path.startsWith(apiRoot)) unfinished.set(request, { status: response.statusCode, chunks: [] })
})

on('bodyChunkReceived', ({ request, chunk }) => unfinished.get(request)?.chunks.push(Buffer.from(chunk)))

on('trailers', ({ request }) => {
  const answer = unfinished.get(request)
  if (!answer || !process.connected) return

  const { method, path } = request
  const body = Buffer.concat(answer.chunks).toString()
  // Without a callback, a suite that has just died would crash this process.
  process.send?.(
    { method, path: path.slice(apiRoot.length), status: answer.status, body } satisfies ApiAnswer,
    () => {},
  )
})

process.once('disconnect', () => process.kill(process.pid, 'SIGTERM'))
// The listener would keep a process alive whose start has failed.
process.channel?.unref()
