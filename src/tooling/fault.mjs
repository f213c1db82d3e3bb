/** An error that the user at the terminal can fix. We print only its message, without a stack trace. */
export class ToolingFault extends Error {}

/**
 * Returns why this version of Node.js can't run Quorum, or `undefined` if it can. Our dependencies exclude 21 and 23.
 */
export function nodeFault(version) {
  const [major, minor] = version.split('.').map(Number)
  if (major >= 24 || (major === 22 && minor >= 12) || (major === 20 && minor >= 19)) return undefined
  return `Quorum needs Node 20.19 or newer (22.12 or newer of line 22; not 21 or 23), and this is ${version}: install the current LTS from https://nodejs.org and run it again.`
}
