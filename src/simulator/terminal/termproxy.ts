/**
 * Simulates the endpoints that open a node's terminal over a WebSocket. Based on
 * `test/recordings/operations/term.jsonl.gz`.
 *
 * `POST termproxy` starts a task and returns a ticket and a port. The client has ten seconds to open `vncwebsocket`
 * with them. It then sends `USER:TICKET` as its first line, and receives `OK`. Only a caller who is logged in as
 * `root@pam` gets the requested program (see `programs.ts`). Everyone else, including API tokens, sees a login prompt.
 */
import { on, once } from 'node:events'
import type { WebSocket } from 'ws'
import { fail, PveFault } from '../base/fault.ts'
import type { Json } from '../base/reply.ts'
import { canReach, clusterNodes } from '../model/model.ts'
import { authId } from '../requests/permissions.ts'
import type { Context, Routes } from '../requests/router.ts'
import { isTaskRunning } from '../system/tasks.ts'
import { type Console, runCephInstall, runShell, runUpgrade } from './programs.ts'
import { findWaitingConsole, waitForClient } from './waiting-consoles.ts'

export const routes: Routes = {
  'POST /nodes/{node}/termproxy': openTerminal,
  'GET /nodes/{node}/vncwebsocket': (ctx) => {
    if (!findWaitingConsole(ctx.entry, ctx.str('vncticket')))
      throw new PveFault(401, 'permission denied - invalid PVEVNC ticket')
    return { port: ctx.str('port') }
  },
}

const FIRST_PORT = 5900

function openTerminal(ctx: Context): Json {
  const user = authId(ctx.auth)
  const ticket = `PVEVNC:${ctx.sim.random.hex(8)}::${Buffer.from(ctx.sim.random.hex(128), 'hex').toString('base64')}`
  const port = FIRST_PORT + ctx.entry.tasks.filter((task) => task.type === 'vncshell' && isTaskRunning(task)).length

  const upid = ctx.task('vncshell', '', async (task) => {
    const socket = await waitForClient(task, ticket)
    if (!socket) {
      task.log('failed waiting for client: timed out')
      const command = `/usr/bin/termproxy ${port} --path /nodes/${task.node.name} --perm Sys.Console`
      throw fail(`command '${command}' failed: exit code 1`)
    }
    task.log('client connection: 127.0.0.1:42522')

    serve(ctx, socket, `${user}:${ticket}\n`).catch(() => socket.terminate())
    await once(socket, 'close', { signal: task.signal }).finally(() => socket.terminate())
  })

  return { user, ticket, port: String(port), upid }
}

/** Authenticates the client and runs the requested program. The socket stays open after the program has finished. */
async function serve(ctx: Context, socket: WebSocket, loginLine: string): Promise<void> {
  const frames = on(socket, 'message', { close: ['close'] })
  const print = (text: string): void => socket.send(Buffer.from(text.replaceAll('\n', '\r\n')))

  async function readFrame(): Promise<string> {
    const { done, value } = await frames.next()
    if (done) throw new Error('the client has disconnected')
    return String(value[0])
  }

  async function readLine(): Promise<string> {
    let line = ''
    // Typed text arrives in frames of the form `0:LENGTH:TEXT`. Ignore other frames, which are pings and resizes.
    while (!line.endsWith('\n')) line += /^0:\d+:(.*)$/s.exec(await readFrame())?.[1] ?? ''
    print(line)
    return line.trim()
  }

  if ((await readFrame()) !== loginLine) return socket.terminate()
  print('OK')

  const node = clusterNodes(ctx.sim, ctx.entry).find(({ name }) => name === ctx.str('node'))
  if (!node || (node !== ctx.entry && !canReach(ctx.entry, node))) return socket.terminate()
  if (!ctx.isRoot) return print(`${node.name} login: `)

  const tty: Console = { sim: ctx.sim, node, print, readLine }
  if (ctx.params.cmd === 'upgrade') return runUpgrade(tty)
  if (ctx.params.cmd === 'ceph_install') return runCephInstall(tty, ctx.optStr('cmd-opts')?.split('\0') ?? [])
  return runShell(tty)
}
