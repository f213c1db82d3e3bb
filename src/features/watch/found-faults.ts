/** A fault that is already there when watching begins is reported too, although no snapshot shows its beginning. */

/** The `cause` of such an event. Its time is that of the report, not of the fault. */
export const preexistingCause = 'found'

/** Several snapshots must show the fault, since the first may catch a node that is just returning. */
export const preexistingFaultAfterMs = 4_000
