/** Recognizes the calls that cannot be sent. Connect reports them like failures of the network. */
import { validateHeaderValue } from "node:http";

import { create, type DescMethod, toBinary } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";

export type HeadersInit = ConstructorParameters<typeof Headers>[0];

class ArgumentError extends Error {}

/** Returns the error of a call that cannot be sent. */
export function invalidArgument(problem: string): ConnectError {
  return new ConnectError(`the call was not sent: ${problem}`, Code.InvalidArgument, undefined, undefined, new ArgumentError(problem));
}

/** Reports whether HTTP can carry the headers. It drops the error, which would quote a token. */
export function areValid(headers: HeadersInit): boolean {
  try {
    for (const [name, value] of new Headers(headers)) {
      validateHeaderValue(name, value);
    }
    return true;
  } catch {
    return false;
  }
}

/** Returns the error to report if a call has failed on its arguments. Checking afterwards spares the others a second encoding. */
export function argumentFault(error: ConnectError, method: DescMethod, headers: HeadersInit, input: object): ConnectError | undefined {
  if (error.cause instanceof ArgumentError) {
    return error;
  }

  const mayBeLocal = error.details.length === 0 && (error.code === Code.Internal || error.code === Code.Unknown);
  if (!mayBeLocal) {
    return undefined;
  }
  if (!areValid(headers)) {
    return invalidArgument("a header has a character that HTTP does not allow");
  }

  try {
    toBinary(method.input, create(method.input, input as never));
    return undefined;
  } catch (reason) {
    return invalidArgument(ConnectError.from(reason).rawMessage);
  }
}
