import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { createServer, type Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import { makeAuthority, makeNodeCertificate } from '../../../src/simulator/system/pki.ts'

const systems = '/redfish/v1/Systems'
const system = `${systems}/System.Embedded.1`
const reset = `${system}/Actions/ComputerSystem.Reset`

export const authority = await makeAuthority('bmc', Date.now())
const certificate = await makeNodeCertificate(
  authority,
  { name: 'bmc', domain: 'lab.test', ip: '127.0.0.1' },
  Date.now(),
)

/** The BMC of one server. Like an iDRAC, it answers 409 to a reset that would change nothing. */
export class RedfishStandIn {
  readonly login = { user: 'quorum', password: 'bmc:sécret' }
  readonly fingerprint = certificate.fingerprint
  members = [system]
  resetTypes = ['On', 'ForceOff', 'PushPowerButton']
  /** Like OpenBMC, it lists the reset types in a resource of their own. */
  usesActionInfo = false
  redirectsToSlash = false
  isReadOnly = false
  /** Reported instead of `On` or `Off`. */
  powerState: string | undefined
  requestCount = 0
  readonly #machine: { isOn: boolean }
  readonly #server: Server

  private constructor(machine: { isOn: boolean }) {
    this.#machine = machine
    this.#server = createServer({ cert: certificate.pem, key: certificate.key }, async (request, response) => {
      this.requestCount += 1
      if (this.redirectsToSlash && request.url === systems)
        return response.writeHead(308, { location: `${systems}/` }).end()
      const answer = await this.#answer(request)
      return typeof answer === 'number' ? response.writeHead(answer).end() : response.end(JSON.stringify(answer))
    })
  }

  static async start(machine: { isOn: boolean }) {
    const bmc = new RedfishStandIn(machine)
    await once(bmc.#server.listen(0, '127.0.0.1'), 'listening')
    return bmc
  }

  get url() {
    return `https://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  close() {
    this.#server.close()
  }

  async #answer(request: IncomingMessage) {
    const login = Buffer.from(`${this.login.user}:${this.login.password}`).toString('base64')
    if (request.headers.authorization !== `Basic ${login}`) return 401
    switch (`${request.method} ${request.url?.replace(/\/$/, '')}`) {
      case `GET ${systems}`:
        return { Members: this.members.map((id) => ({ '@odata.id': id })) }
      case `GET ${system}`: {
        const types = this.usesActionInfo
          ? { '@Redfish.ActionInfo': `${system}/ResetActionInfo` }
          : { 'ResetType@Redfish.AllowableValues': this.resetTypes }
        return {
          PowerState: this.powerState ?? (this.#machine.isOn ? 'On' : 'Off'),
          Actions: { '#ComputerSystem.Reset': { target: reset, ...types } },
        }
      }
      case `GET ${system}/ResetActionInfo`:
        return { Parameters: [{ Name: 'ResetType', AllowableValues: this.resetTypes }] }
      case `POST ${reset}`:
        return this.#reset(request)
      default:
        return 404
    }
  }

  async #reset(request: IncomingMessage) {
    if (this.isReadOnly) return 403
    if (request.headers['content-type'] !== 'application/json') return 415
    const { ResetType } = (await json(request)) as { ResetType: string }
    if (!this.resetTypes.includes(ResetType)) return 400
    const isOn = ResetType.endsWith('On')
    if (isOn === this.#machine.isOn) return 409
    this.#machine.isOn = isOn
    return 204
  }
}
