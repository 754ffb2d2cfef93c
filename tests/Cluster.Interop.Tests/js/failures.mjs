// A stream that ends while it is being closed rejects with its close event, which has no name or message, but may hold an error.
export function describeFailure (failure) {
  if (!(failure instanceof Event)) return `${failure.name}: ${failure.message}`
  return `the event "${failure.type}"${failure.error ? `, after ${describeFailure(failure.error)}` : ''}`
}
