;; Kernels that compute vector distances, for kernels.ts. The nodes of a vector graph are stored in
;; the arena, which consists of large buffers called chunks. Each instance of this module reads the
;; nodes of one chunk in place. scripts/wat-macros.ts explains the macros. The scratch space starts
;; after the chunk:
;;
;;   0x4000000   references of up to 256 nodes
;;   0x4000400   their distances from the query, as doubles
;;   0x4000c00   the query's scale, then a word that receives prefetched values
;;   0x4001000   room for a query that is not stored in this chunk, laid out like a node
;;   0x4082000   the query, widened to the type in which the kernel computes
;;   0x4102800   if widening doubles the query's size: the widened second half of each 16-byte
;;               block of the query (the first halves are in the area above)
;;
;; A node has its scale at byte 12. The scale is a factor that accounts for the vector's
;; quantization or normalization. The vector starts at byte 16, and is padded with zeros to a
;; multiple of 16 bytes. Integer sums cannot overflow within 65,536 dimensions.
(module
  (import "chunk" "memory" (memory 1056 1056 shared))

  (macro add-to (%local %amount)
    (local.set %local (i32.add (local.get %local) (i32.const %amount))))
  (macro listed-node ()
    (i32.shl
      (i32.and
        (i32.load offset=0x4000000 (i32.shl (local.get $n) (i32.const 2)))
        (i32.const 0x3fffff))
      (i32.const 4)))

  ;; Widening. Each macro converts the first or second half (%half is 0 or 8) of 16 bytes.

  (macro whole (%at %half) (v128.load offset=16+%at (local.get $from)))
  (macro signed (%at %half) (v128.load8x8_s offset=16+%at+%half (local.get $from)))
  (macro unsigned (%at %half) (v128.load8x8_u offset=16+%at+%half (local.get $from)))
  (macro bfloat (%at %half)
    (i32x4.shl (v128.load16x4_u offset=16+%at+%half (local.get $from)) (i32.const 16)))
  ;; Converts float16 to float32: shifts the exponent and the fraction into place, and corrects the
  ;; exponent's bias by multiplication.
  (macro half (%at %half)
    (f32x4.mul
      (v128.and
        (i32x4.shl (v128.load16x4_s offset=16+%at+%half (local.get $from)) (i32.const 13))
        (local.get $halfMask))
      (local.get $halfBias)))
  (macro half-constants ()
    (local.set $halfMask (i32x4.splat (i32.const 0x8fffffff)))
    (local.set $halfBias (f32x4.splat (f32.const 0x1p112))))

  ;; Makes the node at $from the query.
  (macro loader (%name %widen %halves)
    (func (export %name) (param $from i32) (param $bytes i32)
      (local $i i32) (local $halfMask v128) (local $halfBias v128)
      (half-constants)
      (i32.store (i32.const 0x4000c00) (i32.load offset=12 (local.get $from)))
      (loop $next
        (v128.store offset=0x4082000 (local.get $i) (%widen 0 0))
        (if (i32.eq (i32.const %halves) (i32.const 2))
          (then (v128.store offset=0x4102800 (local.get $i) (%widen 0 8))))
        (add-to $from 16)
        (add-to $i 16)
        (br_if $next (i32.lt_u (local.get $i) (local.get $bytes))))))

  (loader "loadWhole" whole 1)
  (loader "loadSigned" signed 2)
  (loader "loadUnsigned" unsigned 2)
  (loader "loadBfloat" bfloat 2)
  (loader "loadHalf" half 2)

  ;; Terms. Each macro combines one SIMD register of the node's vector with the matching register of
  ;; the query, and adds the result to %sum.

  (macro product (%shape %sum %node %query)
    (local.set %sum (%shape.add (local.get %sum) (%shape.mul %node %query))))
  (macro square (%shape %sum %node %query)
    (local.set $difference (%shape.sub %node %query))
    (product %shape %sum (local.get $difference) (local.get $difference)))
  (macro integer-product (%shape %sum %node %query)
    (local.set %sum (i32x4.add (local.get %sum) (i32x4.dot_i16x8_s %node %query))))
  (macro integer-square (%shape %sum %node %query)
    (local.set $difference (i16x8.sub %node %query))
    (integer-product %shape %sum (local.get $difference) (local.get $difference)))
  (macro different-bits (%shape %sum %node %query)
    (local.set %sum (i32x4.add (local.get %sum)
      (i32x4.extadd_pairwise_i16x8_u
        (i16x8.extadd_pairwise_i8x16_u (i8x16.popcnt (v128.xor %node %query)))))))

  ;; Steps. Each macro handles the 16 bytes at %at.

  (macro once (%widen %term %shape %at %sum %other)
    (%term %shape %sum (%widen %at 0) (v128.load offset=0x4082000+%at (local.get $i))))
  (macro twice (%widen %term %shape %at %sum %other)
    (once %widen %term %shape %at %sum %other)
    (%term %shape %other (%widen %at 8) (v128.load offset=0x4102800+%at (local.get $i))))

  ;; Totals of the lanes of $a, and the distances that result from them.

  (macro f32x4-total ()
    (f32.add
      (f32.add
        (f32.add (f32x4.extract_lane 0 (local.get $a)) (f32x4.extract_lane 1 (local.get $a)))
        (f32x4.extract_lane 2 (local.get $a)))
      (f32x4.extract_lane 3 (local.get $a))))
  (macro f64x2-total ()
    (f64.add (f64x2.extract_lane 0 (local.get $a)) (f64x2.extract_lane 1 (local.get $a))))
  (macro long-lane (%lane) (i64.extend_i32_s (i32x4.extract_lane %lane (local.get $a))))
  (macro i32x4-total ()
    (f32.convert_i64_s
      (i64.add (i64.add (long-lane 0) (long-lane 1)) (i64.add (long-lane 2) (long-lane 3)))))

  (macro sum (%total) (f64.promote_f32 %total))
  (macro complement (%total)
    (f64.promote_f32 (f32.sub (f32.const 1)
      (f32.mul %total (f32.mul (local.get $scale) (f32.load offset=12 (local.get $node)))))))
  (macro share (%total)
    (f64.promote_f32 (f32.div (f32.mul (f32.const 2) %total) (local.get $scale))))
  (macro double-sum (%total) %total)
  (macro double-complement (%total) (f64.sub (f64.const 1) %total))

  ;; Loads a word from each of the first cache lines of the nodes. WebAssembly has no prefetch
  ;; instruction, but a loop that contains only loads has a similar effect, because the CPU overlaps
  ;; the cache misses of those loads.
  (func $prefetch (param $count i32) (param $bytes i32)
    (local $n i32) (local $from i32) (local $end i32) (local $loaded i32)
    (local.set $bytes
      (select (local.get $bytes) (i32.const 1024) (i32.lt_u (local.get $bytes) (i32.const 1024))))
    (loop $nodes
      (local.set $from (listed-node))
      (local.set $end (i32.add (local.get $from) (local.get $bytes)))
      (loop $lines
        (local.set $loaded (i32.xor (local.get $loaded)
          (i32.xor (i32.load (local.get $from)) (i32.load offset=64 (local.get $from)))))
        (add-to $from 128)
        (br_if $lines (i32.le_u (local.get $from) (local.get $end))))
      (add-to $n 1)
      (br_if $nodes (i32.lt_u (local.get $n) (local.get $count))))
    (i32.store (i32.const 0x4000c04) (local.get $loaded)))

  ;; Computes the distances of the first $count listed nodes. It keeps four separate sums, so that
  ;; an addition need not wait for the result of the previous one. NaN becomes infinity, so that
  ;; distances can be ordered.
  (macro kernel (%name %step %widen %term %shape %finish)
    (func (export %name) (param $count i32) (param $bytes i32) (param $prefetches i32)
      (local $n i32) (local $node i32) (local $from i32) (local $i i32) (local $blocksEnd i32)
      (local $a v128) (local $b v128) (local $c v128) (local $d v128) (local $difference v128)
      (local $halfMask v128) (local $halfBias v128) (local $scale f32) (local $distance f64)
      (if (local.get $prefetches) (then (call $prefetch (local.get $count) (local.get $bytes))))
      (half-constants)
      (local.set $scale (f32.load (i32.const 0x4000c00)))
      (local.set $blocksEnd (i32.and (local.get $bytes) (i32.const -64)))
      (loop $nodes
        (local.set $from (local.tee $node (listed-node)))
        (local.set $i (i32.const 0))
        (local.set $a (local.tee $b (local.tee $c (local.tee $d (v128.const i64x2 0 0)))))
        (if (local.get $blocksEnd) (then
          (loop $blocks
            (%step %widen %term %shape 0 $a $c)
            (%step %widen %term %shape 16 $b $d)
            (%step %widen %term %shape 32 $c $a)
            (%step %widen %term %shape 48 $d $b)
            (add-to $from 64)
            (add-to $i 64)
            (br_if $blocks (i32.lt_u (local.get $i) (local.get $blocksEnd))))))
        (if (i32.lt_u (local.get $i) (local.get $bytes)) (then
          (loop $rest
            (%step %widen %term %shape 0 $a $b)
            (add-to $from 16)
            (add-to $i 16)
            (br_if $rest (i32.lt_u (local.get $i) (local.get $bytes))))))
        (local.set $a (%shape.add
          (%shape.add (local.get $a) (local.get $b))
          (%shape.add (local.get $c) (local.get $d))))
        (local.set $distance (%finish (%shape-total)))
        (if (f64.ne (local.get $distance) (local.get $distance))
          (then (local.set $distance (f64.const inf))))
        (f64.store offset=0x4000400 (i32.shl (local.get $n) (i32.const 3)) (local.get $distance))
        (add-to $n 1)
        (br_if $nodes (i32.lt_u (local.get $n) (local.get $count))))))

  (kernel "float32 dot" once whole product f32x4 complement)
  (kernel "float32 l2" once whole square f32x4 sum)
  (kernel "float64 dot" once whole product f64x2 double-complement)
  (kernel "float64 l2" once whole square f64x2 double-sum)
  (kernel "float16 dot" twice half product f32x4 complement)
  (kernel "float16 l2" twice half square f32x4 sum)
  (kernel "bfloat16 dot" twice bfloat product f32x4 complement)
  (kernel "bfloat16 l2" twice bfloat square f32x4 sum)
  (kernel "int8 dot" twice signed integer-product i32x4 complement)
  (kernel "int8 l2" twice signed integer-square i32x4 sum)
  (kernel "uint8 dot" twice unsigned integer-product i32x4 complement)
  (kernel "uint8 l2" twice unsigned integer-square i32x4 sum)
  (kernel "bit hamming" once whole different-bits i32x4 share))
