/** An error that the user at the terminal can fix. We print only its message, without a stack trace. */
export class ToolingFault extends Error {}

const minNodeVersion = 26

/** Returns why this version of Node.js can't run Quorum, or `undefined` if it can. */
export function nodeFault(version) {
  if (Number.parseInt(version, 10) >= minNodeVersion) return undefined
  return `Quorum needs Node ${minNodeVersion} or newer, and this is ${version}: install it from https://nodejs.org and run it again.`
}
