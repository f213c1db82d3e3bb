/**
 * Switches a node's power by posting JSON to a configured URL, such as that of a smart plug or a script.
 *
 * The URL may contain credentials or a secret path. Since errors are shown in the chat, they never include the URL or
 * the underlying error. We don't follow redirects either.
 */
import { once } from 'node:events'
import { connect, isIP } from 'node:net'
import { unescape as decodePercent } from 'node:querystring'
import { connect as connectTls } from 'node:tls'
import { deviceTimeoutMs, type PowerDevice, PowerDeviceError, toPowerDeviceError } from './power-device.ts'

const defaultPorts = { http: 80, https: 443 }

/** Creates a device that posts `{"power":"on"}` or `{"power":"off"}` to the URL. It can't report the node's state. */
export function openPowerWebhook(address: string): PowerDevice {
  return {
    test: () => testConnection(new URL(address)),
    readState: async () => 'unknown',
    switchTo: (state) => postCommand(address, { power: state }),
  }
}

/** Posts a command as JSON. Credentials in the URL are moved to a header, because `fetch` rejects such URLs. */
export async function postCommand(address: string, command: object): Promise<void> {
  const url = new URL(address)
  const headers = new Headers({ 'content-type': 'application/json', 'user-agent': 'Quorum' })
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

/** Checks that we can connect to the host. Sends no request, since a simple adapter may switch on any request. */
async function testConnection({ protocol, hostname, port }: URL): Promise<void> {
  // Strip the brackets from an IPv6 address such as `[::1]`.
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
