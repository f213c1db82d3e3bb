/** The error that is thrown when taking a screenshot of a VM through its VNC console fails. */

export type ScreenFailure = 'closed' | 'timeout' | 'too-large' | 'password-refused' | 'protocol'

const descriptions: Record<ScreenFailure, string> = {
  closed: 'the console was closed before it sent a picture',
  timeout: 'the console sent no complete picture in time',
  'too-large': 'the screen is too large',
  'password-refused': 'the console refused its password',
  protocol: 'the console does not follow the VNC protocol',
}

interface ScreenErrorDetails {
  /** A description that we wrote ourselves. Never use the server's text, which could contain the ticket. */
  problem?: string
  hasNoSocket?: boolean
  width?: number
  height?: number
}

/**
 * Thrown when a VM's console doesn't deliver a screenshot. Nothing was changed, so it is safe to retry.
 *
 * It never has a `cause`, because connection errors can contain the console's URL, which includes the ticket.
 */
export class ScreenError extends Error {
  override readonly name = 'ScreenError'
  readonly reason: ScreenFailure
  /** For `closed`: whether the WebSocket never opened, even though the API is responding. */
  readonly hasNoSocket: boolean
  /** For `too-large`: the screen size that the server announced. */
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
