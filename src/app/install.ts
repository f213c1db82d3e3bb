/**
 * Serves the answer files that let the Proxmox installer set up a host unattended.
 *
 * `quorum medium pve4` prints the command that builds an installation medium with this listener's URL. The installer
 * boots from that medium, sends the machine's serial number and MAC addresses, and requests its answer file. When it is
 * done, it calls a second URL.
 *
 * The file makes the installer erase a disk, and it contains the hash of root's password. So we only serve it to the
 * configured machine, only once, and only during the time window that `node prepare` opened. Even if our response gets
 * lost, the file isn't served a second time.
 */

import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { serveHttp } from '../chat/http/serve.ts'
import { buildAnswerFile } from '../cluster/nodes/install/answer-file.ts'
import type { Installs } from '../cluster/nodes/install/install.ts'
import { installListener, type Machine, type Refusal } from '../cluster/nodes/install/install-listener.ts'
import { InstallWindows, installToken, type WindowState } from '../cluster/nodes/install/install-windows.ts'
import { installEn, installEs } from '../cluster/nodes/install/texts.ts'
import type { Config } from '../config.ts'
import { UserError } from '../core/errors.ts'
import { defineTexts, interpolate, interpolateUnchecked } from '../core/language.ts'
import type { Message } from '../core/message.ts'
import { shellLine } from '../core/shell.ts'
import type { RecordCrypto } from '../engine/store/record-crypto.ts'
import type { Runtime } from './runtime.ts'

type InstallableHost = Config['hosts'][number] & {
  install: NonNullable<Config['hosts'][number]['install']>
  mac: string
}

const texts = defineTexts({ en: installEn, es: installEs })

const listInstallableHosts = ({ hosts }: Config): InstallableHost[] =>
  hosts.filter((host): host is InstallableHost => host.install?.passwordHash !== undefined && host.mac !== undefined)

/**
 * Returns the base URL for installers: the configured URL, or else the listener's address. Returns `undefined` if there
 * is no listener, or if it listens on all addresses and no URL is configured.
 */
export function installUrl({ http }: Config, port = http.install?.listen.port): string | undefined {
  if (!http.install) return undefined
  if (http.install.url !== undefined) return http.install.url

  const { host } = http.install.listen
  if (host === '0.0.0.0' || host === '::') return undefined
  return `http${http.tls ? 's' : ''}://${host.includes(':') ? `[${host}]` : host}:${port}`
}

/** Returns the fingerprint of our TLS certificate, which the installer pins, or `undefined` without TLS. */
export const readFingerprint = ({ http }: Config): string | undefined =>
  http.tls && new X509Certificate(readFileSync(http.tls.cert)).fingerprint256

/** Returns the shell command that builds an installation medium. It needs Proxmox's auto-install assistant. */
export function mediumCommand(config: Config, url: string, host: string, recordCrypto: RecordCrypto): string {
  const parts = [
    'proxmox-auto-install-assistant prepare-iso proxmox-ve.iso --fetch-from http',
    shellLine`--url ${url}/answer/${installToken(recordCrypto, host)}`,
  ]

  const fingerprint = readFingerprint(config)
  if (fingerprint !== undefined) parts.push(`--cert-fingerprint ${fingerprint}`)
  return parts.join(' ')
}

const openWindows = (runtime: Runtime) =>
  new InstallWindows({
    redis: runtime.requestRedis,
    prefix: runtime.prefix,
    recordCrypto: runtime.recordCrypto,
    now: Date.now,
  })

/** Returns the service that commands use to list installable hosts and to open and close their time windows. */
export function openInstalls(runtime: Runtime): Installs {
  const { config } = runtime
  const windows = openWindows(runtime)
  return {
    url: installUrl(config),
    list: () =>
      listInstallableHosts(config).map(({ name, mac, install }) => {
        const { serial, disk, filesystem, passwordHash: _, ...settings } = install
        return { name, mac, serial, disk, filesystem, settings }
      }),
    open: (name, window, once) => windows.open(name, window, once),
    close: (name) => windows.close(name),
  }
}

/** Starts the HTTP listener for answer files, unless it isn't configured or no host is set up for installation. */
export async function openInstallListener(
  runtime: Runtime,
): Promise<{ url: string; close(): Promise<void> } | undefined> {
  const { config, log } = runtime
  const listener = config.http.install
  if (!listener || listInstallableHosts(config).length === 0) return undefined

  const service = new AnswerFileService(runtime)
  const app = installListener({ ask: service.ask, installed: service.installed, log })
  const server = await serveHttp(app, listener.listen, { tls: config.http.tls })
  service.url = installUrl(config, server.port)

  const url = service.url ?? `port ${server.port}`
  log.info({ url }, 'answer files for unattended installation')
  return { url, close: server.close }
}

/**
 * Decides who gets an answer file, and reports requests in the chat. A host gets its file once, and only during the
 * window that `node prepare` opened for it.
 */
class AnswerFileService {
  url: string | undefined
  readonly #runtime: Runtime
  readonly #windows: InstallWindows

  constructor(runtime: Runtime) {
    this.#runtime = runtime
    this.#windows = openWindows(runtime)
  }

  /**
   * Handles an installer's request for its answer file. `token` identifies the host, and `from` is the requester's
   * address. Returns the file or the reason for refusing it, where `misfit` means that we can't build a file that this
   * installer supports.
   */
  readonly ask = async (token: string, machine: Machine, from: string) => {
    const host = this.#findHost(token)
    const state = host && (await this.#windows.state(host.name))
    if (!host || !state || this.url === undefined) return { refused: 'no-window' as const }

    const refuse = async (refused: Refusal) => {
      await this.#postRefusal(host, state, refused, machine, from)
      return { refused }
    }
    if (!isSameMachine(host, machine)) return refuse('wrong-machine')
    if (state.served) return refuse('served-before')

    const answer = this.#buildAnswer(host, state, token, machine)
    if (answer instanceof UserError) {
      await this.#postMisfit(host, state, answer)
      return { refused: 'misfit' as const }
    }

    const { by } = state.window
    // Write the audit entry first, because the file makes the installer erase a disk.
    await this.#runtime.audit.log.append({ kind: 'effect', who: by, line: `answer file for ${host.name} to ${from}` })
    // Claim the window. If several requests race, only one of them succeeds.
    if (!(await this.#windows.serve(host.name))) return refuse('served-before')

    const { disk } = host.install
    const values = { host: host.name, from, disk: 'serial' in disk ? disk.serial : disk.wwn }
    const strings = texts[state.window.language]
    await this.#post(host, state, 'served', {
      title: interpolate(strings.served, values),
      state: 'warning',
      text: interpolate(strings.servedText, values),
    })
    return { answer }
  }

  /**
   * Handles the installer's completion callback by announcing it and closing the window. Returns `false` if the caller
   * isn't a machine that was served its file.
   */
  readonly installed = async (token: string, machine: Machine, address: string | undefined): Promise<boolean> => {
    const host = this.#findHost(token)
    const state = host && (await this.#windows.state(host.name))
    if (!host || !state?.served || !isSameMachine(host, machine)) return false

    const strings = texts[state.window.language]
    const values = { host: host.name, address: address ?? state.window.settings.cidr ?? host.endpoint }
    await this.#post(host, state, 'done', {
      title: interpolate(strings.done, values),
      state: 'ok',
      text: interpolate(strings.doneText, values),
    })

    await this.#windows.close(host.name)
    return true
  }

  /**
   * Builds the answer file, or returns an error if the settings don't suit this installer. We do this before using up
   * the window, so that an installer that would reject the file changes nothing.
   */
  #buildAnswer(
    host: InstallableHost,
    { window }: WindowState,
    token: string,
    { release }: Machine,
  ): string | UserError {
    const webhook = { url: `${this.url}/installed/${token}`, fingerprint: readFingerprint(this.#runtime.config) }
    const { passwordHash, filesystem, disk } = host.install
    try {
      const machine = { passwordHash: passwordHash!, filesystem, disk, mac: host.mac }
      return buildAnswerFile({ ...window.settings, ...machine }, webhook, release)
    } catch (error) {
      if (error instanceof UserError) return error
      throw error
    }
  }

  /** Reports in the chat why the settings don't suit the installer. */
  async #postMisfit(host: InstallableHost, state: WindowState, { code, values }: UserError): Promise<void> {
    const { misfit, why } = texts[state.window.language]
    const text = interpolateUnchecked(why[code as keyof typeof why], values)
    await this.#post(host, state, 'misfit', { title: interpolate(misfit, { host: host.name }), state: 'warning', text })
  }

  #findHost = (token: string): InstallableHost | undefined =>
    listInstallableHosts(this.#runtime.config).find(({ name }) => this.#windows.tokenOf(name) === token)

  /**
   * Reports a refused request. All refusals in a window update the same chat message, so that repeated requests can't
   * flood the channel.
   */
  async #postRefusal(
    host: InstallableHost,
    state: WindowState,
    why: Refusal,
    machine: Machine,
    from: string,
  ): Promise<void> {
    const strings = texts[state.window.language]
    const count = await this.#windows.countRefusal(host.name)
    const values = { host: host.name, count, from, serial: machine.serial, macs: machine.macs.join(', ') }
    const text = `${interpolate(strings.why[why as Exclude<Refusal, 'misfit'>], values)}\n${interpolate(strings.again, values)}`
    await this.#post(
      host,
      state,
      'refused',
      { title: interpolate(strings.refused, values), state: 'warning', text },
      count,
    )
  }

  /**
   * Posts to the channel in which the window was opened. A window has one message per `cardName`, which later calls
   * edit unless their `stage` is lower.
   */
  async #post(
    { name }: InstallableHost,
    { window }: WindowState,
    cardName: string,
    message: Message,
    stage = 0,
  ): Promise<void> {
    const { target, language, until } = window
    await this.#runtime.outbox.put({ key: `install-${name}-${until}-${cardName}`, target, language, message, stage })
  }
}

const isSameMachine = ({ install, mac }: InstallableHost, machine: Machine): boolean =>
  machine.serial !== '' && machine.serial === install.serial && machine.macs.includes(mac)
