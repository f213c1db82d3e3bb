/**
 * Switches a node's power by posting JSON to a configured URL, behind which can be a smart plug or a script.
 *
 * The URL may contain a login or a secret path, and errors are shown in the chat. So they never include the URL or the
 * underlying error, and redirects are not followed.
 */
import { once } from 'node:events'
import { connect, isIP } from 'node:net'
import { unescape as decodePercent } from 'node:querystring'
import { connect as connectTls } from 'node:tls'
import { deviceTimeoutMs, type PowerDevice, PowerDeviceError, toPowerDeviceError } from './power-device.ts'

const defaultPorts = { http: 80, https: 443 }

/** An address that takes `{"power":"on"}` and `{"power":"off"}`. It has no way to report the state of the node. */
export function openPowerWebhook(address: string): PowerDevice {
  return {
    test: () => testConnection(new URL(address)),
    readState: async () => 'unknown',
    switchTo: (state) => postCommand(address, { power: state }),
  }
}

/** Sends a command as JSON. A login in the address becomes a header, since `fetch` refuses it there. */
export async function postCommand(address: string, command: object): Promise<void> {
  const url = new URL(address)
  const headers = new Headers({ 'content-type': 'application/json' })
  if (url.username !== '' || url.password !== '') {
    const login = decodePercent(`${url.username}:${url.password}`)
    headers.set('authorization', `Basic ${Buffer.from(login).toString('base64')}`)
    url.username = ''
    url.password = ''
  }

  const signal = AbortSignal.timeout(deviceTimeoutMs)
  const response = await fetch(url, {
    method: 'POST',
    headers,
    body: JSON.stringify(command),
    redirect: 'manual',
    signal,
  }).catch(() => {
    throw new PowerDeviceError('unreachable')
  })

  await response.body?.cancel()
  if (!response.ok) throw toPowerDeviceError(response.status)
}

/** No request is sent, because a simple adapter may switch the power on any request. */
async function testConnection({ protocol, hostname, port }: URL): Promise<void> {
  const host = hostname.replace(/^\[|\]$/g, '')
  const isTls = protocol === 'https:'
  const socket = isTls
    ? connectTls({ host, port: Number(port || defaultPorts.https), servername: isIP(host) ? '' : host })
    : connect({ host, port: Number(port || defaultPorts.http) })

  try {
    await once(socket, isTls ? 'secureConnect' : 'connect', { signal: AbortSignal.timeout(deviceTimeoutMs) })
  } catch {
    throw new PowerDeviceError('unreachable')
  } finally {
    socket.destroy()
  }
}
