export type ScreenFailure = 'closed' | 'timeout' | 'too-large' | 'password-refused' | 'protocol'

const descriptions: Record<ScreenFailure, string> = {
  closed: 'the console was closed before it sent a picture',
  timeout: 'the console sent no complete picture in time',
  'too-large': 'the screen is too large',
  'password-refused': 'the console refused its password',
  protocol: 'the console does not follow the VNC protocol',
}

interface ScreenErrorDetails {
  /** Our own words, never the server's, which could repeat the ticket. */
  problem?: string
  hasNoSocket?: boolean
  width?: number
  height?: number
}

/**
 * A VM's console gave no picture. Nothing was changed, so it is safe to retry.
 *
 * It never has a `cause`, because errors of the connection can contain its address with the ticket.
 */
export class ScreenError extends Error {
  override readonly name = 'ScreenError'
  readonly reason: ScreenFailure
  /** For `closed`: the WebSocket never opened, although the API answers. */
  readonly hasNoSocket: boolean
  /** The announced size, for `too-large`. */
  readonly width: number | undefined
  readonly height: number | undefined

  constructor(reason: ScreenFailure, { problem, hasNoSocket = false, width, height }: ScreenErrorDetails = {}) {
    super(problem === undefined ? descriptions[reason] : `${descriptions[reason]}: ${problem}`)
    this.reason = reason
    this.hasNoSocket = hasNoSocket
    this.width = width
    this.height = height
  }
}
