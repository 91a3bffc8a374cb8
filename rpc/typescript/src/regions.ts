import { isMessage, type Message } from "@bufbuild/protobuf";
import type { Transport } from "@connectrpc/connect";

import { HoldCartRequestSchema } from "../gen/coffer/v1/cart_pb.js";
import { CheckCodeResponseSchema } from "../gen/coffer/v1/coupon_pb.js";
import { SubmitFactsResponseSchema } from "../gen/coffer/v1/fact_pb.js";
import { HoldCartResponseSchema, HoldOrderRequestSchema } from "../gen/coffer/v1/reservation_pb.js";
import type { ErrorDetail } from "../gen/coffer/v1/types_pb.js";
import { CofferError } from "./error.js";

/**
 * Returns a transport that repeats a call in the region which its answer names, if that is one of `regions`.
 * Both calls together keep the timeout. A call with its own headers is not redirected, because they may have a token.
 */
export function withRegions(own: Transport, regions: Map<string, Transport>, deadlineMs?: number): Transport {
  return {
    stream: own.stream.bind(own),
    async unary(method, signal, timeoutMs, header, input, contextValues) {
      const allowedMs = timeoutMs ?? deadlineMs;
      const began = Date.now();
      const timeLeft = () => (allowedMs !== undefined && allowedMs > 0 ? Math.max(1, began + allowedMs - Date.now()) : timeoutMs);
      const find = (name: string) => (header === undefined ? regions.get(name) : undefined);
      const sendTo = (there: Transport, request: typeof input) => there.unary(method, signal, timeLeft(), header, request, contextValues);

      // A cart without benefits would succeed in any region, and leave a second order behind.
      const { attributes }: { attributes?: { home?: string } } = (input ?? {}) as object;
      const isCart = [HoldCartRequestSchema, HoldOrderRequestSchema].some((cart) => cart.typeName === method.input.typeName);
      const home = isCart ? find(attributes?.home ?? "") : undefined;
      if (home !== undefined) {
        return sendTo(home, input);
      }

      let response: Awaited<ReturnType<typeof sendTo>>;
      try {
        response = await own.unary(method, signal, timeoutMs, header, input, contextValues);
      } catch (error) {
        const there = error instanceof CofferError ? find(regionOfRejection(error.detail)) : undefined;
        if (there === undefined) {
          throw error;
        }
        return sendTo(there, input);
      }

      const message: Message = response.message;
      if (!isMessage(message, SubmitFactsResponseSchema)) {
        const there = find(regionOfResponse(message));
        return there === undefined ? response : sendTo(there, input);
      }

      const { facts = [] }: { facts?: unknown[] } = input as object;
      for (const [i, result] of message.results.entries()) {
        const there = find(result.region);
        const answer = there && (await sendTo(there, { facts: [facts[i]] } as never));
        if (isMessage(answer?.message, SubmitFactsResponseSchema)) {
          message.results.splice(i, 1, ...answer.message.results);
        }
      }
      return response;
    },
  };
}

function regionOfResponse(message: Message): string {
  if (isMessage(message, CheckCodeResponseSchema)) {
    return regionOfRejection(message.rejection);
  }
  if (isMessage(message, HoldCartResponseSchema)) {
    return message.region;
  }

  const { order, outcome }: { order?: { region?: string }; outcome?: { region?: string } } = message as object;
  return (order ?? outcome)?.region ?? "";
}

function regionOfRejection(detail: ErrorDetail | undefined): string {
  if (detail?.reason !== "WRONG_REGION") {
    return "";
  }

  // The check of a code names the home region only as the value of the attribute.
  return detail.field === "attributes.home" ? detail.value : detail.region;
}
