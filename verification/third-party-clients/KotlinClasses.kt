// Sends Kotlin classes through the standard codecs. It prints each wrong result, and then "checked".
import com.fasterxml.jackson.annotation.JsonCreator
import com.fasterxml.jackson.annotation.JsonIgnore
import com.fasterxml.jackson.annotation.JsonProperty
import com.fasterxml.jackson.annotation.JsonTypeInfo
import com.fasterxml.jackson.annotation.JsonValue
import io.blipmq.api.codec.Codec
import io.blipmq.api.codec.MalformedPayloadException
import java.math.BigDecimal
import java.util.UUID
import tools.jackson.databind.json.JsonMapper

@JvmInline value class Id(val text: String)

data class Order(val customer: String, val cents: Int)
data class Flag(val name: String = "none", val percent: Int = 5, val note: String? = "new")
data class Bill(val total: Long, val isPaid: Boolean = false, val isSent: Boolean? = null)
data class Names(val xPos: Int = 0, val URL: String = "", val isbn: String = "", val id: Id = Id(""))
data class Single(val text: String)
data class Box<T>(val item: T)
data class Cart(val orders: List<Order> = listOf(), val flag: Box<Flag>? = null, var open: Boolean = true)
data class Mutable(var name: String = "none", var isOn: Boolean = false)
data class Wrapped(@get:JsonValue val text: String)
data class Created @JsonCreator constructor(@JsonProperty("n") val number: Int)
data class Delegating(val first: String, val second: String) : Comparable<String> by first
data class Renamed(
  @get:JsonProperty("by_getter") val a: Int = 0,
  @field:JsonProperty("by_field") val b: Int = 0,
  @param:JsonProperty("by_parameter") val c: Int = 0,
  @get:JsonIgnore val hidden: String = "kept",
)

data class Repo(@param:JsonProperty("full_name") val name: String?, @param:JsonProperty("star_count") var stars: Int?)
data class Fork(@param:JsonProperty("full_name") val name: String, val parent: Repo? = null)

@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME) sealed interface Step
data class Pay(@param:JsonProperty("sum") val amount: BigDecimal, val next: Step? = null, val refund: Pay? = null) : Step

data class Retry(var name: String, val limit: Int) {
  constructor() : this("none", 3)
}

data class Rule(val text: String) {
  val id: UUID = UUID.randomUUID()
  val regex = Regex(text)
  val ranges = listOf(text.indices)
  val orders = mutableListOf<Order>()

  override fun toString() = "$id $regex $ranges $orders"
}

data class Square(val side: Int = 1) {
  val area = side * side
  val notes = mutableListOf<String>()

  init {
    require(side > 0)
  }

  override fun toString() = "$side $area $notes"
}

class Plain(val name: String = "none", val isOn: Boolean = false) {
  override fun toString() = "$name $isOn"
}

fun expect(wanted: Any, actual: () -> Any) {
  val found = runCatching(actual).getOrElse { it }
  if ("$found" != "$wanted") println("wanted $wanted, got $found")
}

fun <T : Any> Codec<T>.read(bytes: ByteArray): T = decode(bytes, 0, bytes.size)

inline fun <reified T : Any> read(json: String) = Codec.json(T::class.java).read(json.toByteArray())

inline fun <reified T : Any> expectRefusal(json: String) = expect("a refusal of $json") {
  try {
    read<T>(json)
  } catch (_: MalformedPayloadException) {
    "a refusal of $json"
  }
}

fun main() {
  val values = listOf(
    Order("ann", 5), Flag("dark-mode", 30, null), Bill(7, true, true), Names(1, "u", "i", Id("x")),
    Single("one"), Cart(listOf(Order("bo", 1)), Box(Flag("a")), false), Mutable("m", true), Wrapped("w"),
    Delegating("a", "b"), Renamed(1, 2, 3), Square(3).apply { notes += "red" }, Plain("p", true),
    Fork("b/c", Repo("a/c", 3)), Retry("r", 7), Rule("a+").apply { orders += Order("cy", 2) },
    Pay(BigDecimal("1.10"), Pay(BigDecimal.TEN), Pay(BigDecimal.ONE)),
  )
  for (value in values) {
    val type = value.javaClass
    for (codec in listOf(Codec.json(type), Codec.cbor(type), Codec.messagePack(type))) {
      expect(value) { codec.read(codec.encode(value)) }
    }
    expect(JsonMapper.shared().writeValueAsString(value)) { String(Codec.json(type).encode(value)) }
  }
  expect(Flag("a", 5, "new")) { read<Flag>("""{"name":"a","unknown":1}""") }
  expect(Bill(1, true)) { read<Bill>("""{"total":1,"paid":true}""") }
  expect(Bill(1, true)) { read<Bill>("""{"total":1,"isPaid":true}""") }
  expect(Created(4)) { read<Created>("""{"n":4}""") }
  expect(Fork("a/b")) { read<Fork>("""{"full_name":"a/b","name":"b"}""") }
  expect(Repo(null, 1)) { read<Repo>("""{"name":"b","star_count":1}""") }
  expect(Retry("r", 3)) { read<Retry>("""{"name":"r"}""") }
  expect(Single("bare")) { read<Single>("\"bare\"") }
  expect("4 16 []") { read<Square>("""{"side":4}""") }
  expectRefusal<Square>("""{"side":-1}""")
  expectRefusal<Order>("""{"cents":1}""")
  expectRefusal<Flag>("""{"name":null}""")
  println("checked")
}
